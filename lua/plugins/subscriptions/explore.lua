-- What `usher plugin explore` can buy. The series costs as much as its dates, because its saving would be a finding.
return {
    setup = { [[set-event 1 --merge '{"price":9000}']], "set-series both Both 150 1 2 --online",
        "set-series flex Flex 50 1 2 --uses 2 --tax 0 --online" },
}

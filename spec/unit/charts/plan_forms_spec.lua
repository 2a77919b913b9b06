-- The forms in which people write seating plans. Each case has a name, the file, the seats that it must give (or false
-- if it must be rejected), text that a note or the error must contain, and the options.
local read = require("spec.support.plan_text").read

local function cases(title, list)
    describe(title, function()
        for _, case in ipairs(list) do
            local name, text, expected, reported, options = table.unpack(case, 1, 5)
            it(name, function()
                local seats, report = read(text, options)
                assert.equal(expected or nil, seats, report)
                if reported == "" then assert.equal("", report) end
                assert.truthy(report:find(reported or "", 1, true), report)
            end)
        end
    end)
end

describe("an export of seats", function()
    it("gets a warning for rows out of order, but not for rows from back to front", function()
        assert.matches("row '1' follows row '6'", (select(2, read "row,seat\n2,1\n2,2\n6,1\n6,2\n1,1\n1,2\n")))
        assert.equal("", (select(2, read "row,seat\nC,1\nC,2\nB,1\nB,2\nA,1\nA,2\n")))
    end)

    it("gets a warning for a row that no hall has", function()
        local lines = { "row,seat" }
        for seat = 1, 501 do lines[seat + 1] = "A," .. seat end
        assert.matches("has 501 seats", (select(2, read(table.concat(lines, "\n")))))
    end)

    it("is asked for in place of a drawing of seats.io", function()
        assert.matches("chart report", (select(2, read '{"name":"Hall","subChart":{"rows":[]}}')))
    end)
end)

cases("a grid", {
    { "has an aisle at an empty cell", "Row,Seats,,,\nA,1,2,,3\nB,1,2,,3\n", "A: A1 A2 | A3; B: B1 B2 | B3", "" },
    { "may hold labels", "A1,A2,,A3\nB1,B2,,B3\n", "A: A1 A2 | A3; B: B1 B2 | B3", "" },
    { "may hold labels with seat letters", "1A,1B,,1C\n2A,2B,,2C\n", "1: 1A 1B | 1C; 2: 2A 2B | 2C", "" },
    { "may hold marks", "A,x,x,,x\nB,x,W,x\n", "A: A1 A2 | A3; B: B1 B2* B3", "line 1: the grid has marks" },
    { "numbers marks from its header", "Row,1,2,3,4\nA,x,x,,x\nB,,x,x\n", "A: A1 A2 | A4; B: B2 B3", "" },
    { "numbers marks from a header without names", ";7;8;9\nA;x;x;x\n", "A: A7 A8 A9", "" },
    { "may have numbered rows and no header", "1,1,2,3\n2,1,2,3\n", "1: 1-1 1-2 1-3; 2: 2-1 2-2 2-3", "no header" },
    { "may have no row names", "1,2,3\n4,5,6\n", "1: 1-1 1-2 1-3; 2: 2-4 2-5 2-6", "no row names" },
    { "may have a stage, headings and row names on both sides", ",STAGE\nStalls\nA,1,2,3,A\nBalcony\nB,3,2,1,B\n",
        "Stalls/A: A1 A2 A3; Balcony/B: B3 B2 B1", "line 1, column 2: 'STAGE'" },
    { "may have named columns around it", "Section,Row,Seat 1,Seat 2,Category\nPit,A,1,2,gold\n",
        "Pit/A: <gold> A1 A2", "" },
    { "reports a jump in the numbers", "Row,Seats,,,\nA,1,2,33,4\n", "A: A1 A2 A33 A4", "line 2, column 4" },
    { "rejects a cell that is not a seat", "A,1,2,pillar,4\nB,1,2,3,4\n", false, "line 1, column 4: 'pillar'" },
    { "rejects a mark among numbers", "A,1,2,x,4\nB,1,2,3,4\n", false, "line 1, column 4: 'x'" },
    { "rejects words below a numbered header", "Row,1,2\nA,gold,gold\n", false, "line 2, column 2: 'gold'" },
    { "may hold ranges", "A,1-2,,3-4\n", "A: A1 A2 | A3 A4", "" },
    { "rejects two kinds of marks", "A,x,o,x\nB,x,x,x\n", false, "line 1, column 3" },
    { "is not confused with a table that has no header", "A,1,12\nB,1,14\n", false, "--columns" },
})

cases("a table with one line per row", {
    { "may give the first and last seat", "Row,First seat,Last seat\nA,1,3\nB,6,4\n", "A: A1 A2 A3; B: B6 B5 B4", "" },
    { "may give the first seat and a count", "Row,First seat,Count\nA,101,2\n", "A: A101 A102", "" },
    { "may give only a count", "Row,Number of seats\nA,3\n", "A: A1 A2 A3", "line 1, column 2" },
    { "may give odd numbers", "Row,First seat,Last seat,Numbering\nA,1,5,odd\n", "A: A1 A3 A5", "" },
    { "may give a range of rows", "Rows,Seats\nA-B,1-2\n", "A: A1 A2; B: B1 B2", "the rows A B" },
    { "rejects a count that contradicts the range", "Row,From,To,Count\nA,1,11,6\n", false, "line 2, column 4" },
    { "rejects a number of rows", "Section,Rows,Seats per row\nPit,10,12\n", false, "such as 1-10" },
    { "rejects a row without seats", "Row,Seats,Category\nA,1-2,a\nB,,a\n", false, "line 3, column 2" },
    { "rejects a table without seats", "Row,Category\nA,gold\nB,gold\n", false, "no column holds the seats" },
    { "reports a lone number among ranges", "Row,Seats\nA,1-2\nB,14\n", "A: A1 A2; B: B14", "line 3: row 'B'" },
})

cases("a cell of seats", {
    { "may be a range of labels", "Row,Seats\nA,A1-A3\nB,B01\u{2013}B02\n", "A: A1 A2 A3; B: B01 B02", "" },
    { "may use words for a range", "Row,Seats\nA,1 to 2\nB,1 bis 2\nC,1 \u{e0} 2\n", "A: A1 A2; B: B1 B2; C: C1 C2",
        "" },
    { "may be odd or even", 'Row,Seats\nA,"1-5 odd, 4-2 (even)"\n', "A: A1 A3 A5 | A4 A2", "" },
    { "is rejected if it belongs to another row", "Row,Seats\nA,B1-B3\n", false, "line 2, column 2" },
    { "is rejected if it is a word", "Row,Seats\nA,twelve\n", false, "line 2, column 2: 'twelve'" },
    { "is rejected if it has a remark", "Row,Seats\nA,1-4 or 5\n", false, "write a number, a range" },
    { "is rejected if a formula failed", "Row,Seats\nA,#REF!\n", false, "a formula failed" },
    { "is reported if it is unlike the others", "row,seat\nA,8\nA,9\nA,1O\n", "A: A8 A9 A1O", "line 4, column 2" },
})

cases("whole labels", {
    { "give the row", "seat,category\n1A,a\n1B,a\n2A,b\n2B,b\n", "1: <a> 1A 1B; 2: <b> 2A 2B", "" },
    { "give the row in a label column", "label,category\nA1,a\nA2,a\nB1,a\nB2,a\n", "A: <a> A1 A2; B: <a> B1 B2", "" },
    { "may repeat the row column", "row,seat\n1,1A\n1,1B\n", "1: 1A 1B", "" },
    { "may include the section", "seat\nPit-A1\nPit-A2\nBox-A1\n", "Pit/A: Pit-A1 Pit-A2; Box/A: Box-A1", "" },
    { "may look like ranges", "seat,category\n1-1,a\n1-2,a\n", "1: <a> 1-1 1-2", "not as ranges" },
    { "may be a JSON list", '[{"seat":"1A"},{"seat":"1B"}]', "1: 1A 1B", "" },
})

local HALLS = "seat_id,room_id,row,number\n1,1,A,1\n2,1,A,2\n3,2,A,1\n4,2,A,2\n5,2,A,3\n"

cases("seats that appear twice", {
    { "are rejected with the names of their halls", HALLS, false, "2 halls: '1', '2'" },
    { "are read from the chosen hall", HALLS, "A: A1 A2 A3", "", { hall = "2" } },
    { "are rejected if the chosen hall does not exist", HALLS, false, "the halls are '1', '2'", { hall = "3" } },
    { "may be read as sections", HALLS, "1/A: 1-A1 1-A2; 2/A: 2-A1 2-A2 2-A3", "", { columns = "section=room_id" } },
    { "are rejected with the column that tells them apart", "show,row,seat\na,A,1\na,A,2\nb,A,1\n", false, "hall=1" },
    { "are never renumbered", "row,seat\nA,5\nA,6\nA,5\n", false, "line 4, column 2: seat '5'" },
    { "are never renumbered in a pretix plan", '{"zones":[{"name":"Z","rows":[{"row_number":"A","seats":'
        .. '[{"seat_number":"4"},{"seat_number":"4"}]}]}]}', false, "zone 'Z', row 1" },
    { "are told apart by a level", "Level,Section,Row,Seat\n1,Left,A,1\n2,Left,A,1\n",
        "1_Left/A: 1_Left-A1; 2_Left/A: 2_Left-A1", "" },
    { "are told apart by merged cells", "Section,Row,Seat\nPit,A,1\n,,2\nBox,A,1\n,,2\n",
        "Pit/A: Pit-A1 Pit-A2; Box/A: Box-A1 Box-A2", "line 3, column 1" },
    { "are told apart by headings", "Stalls\nRow,Seats\nA,1-2\nBalcony\nRow,Seats\nA,1-2\n",
        "Stalls/A: Stalls-A1 Stalls-A2; Balcony/A: Balcony-A1 Balcony-A2", "" },
})

cases("a header", {
    { "may be in English", "row,seat,seat_type\nA,1,VIP\n", "A: <VIP> A1", "was read as 'category'" },
    { "may be in German", "Rang;Reihe;Pl\u{e4}tze;Preisgruppe\nOben;A;1-2;I\n", "Oben/A: <I> A1 A2" },
    { "may be in French", "Secteur;Rang;Num\u{e9}ro de si\u{e8}ge;Cat\u{e9}gorie\nNord;A;1;Or\n", "Nord/A: <Or> A1" },
    { "may be in Spanish", "SECCI\u{d3}N,Fila,Butacas,Categor\u{ed}a\nSur,A,1-2,Oro\n", "Sur/A: <Oro> A1 A2", "" },
    { "is rejected if it is unknown", "Line,Chair\nA,1-2\n", false, "--columns" },
    { "may be mapped by name", "Line,Chair,Kind\nA,1-2,g\n", "A: <g> A1 A2", "",
        { columns = "row=Line,seat=chair,Kind=category" } },
    { "may be mapped by number and by name", "Line,Chair,Kind 2\nA,1-2,g\n", "A: <g> A1 A2", "",
        { columns = "row=1,seat=2,category=Kind 2" } },
    { "may be replaced by a list of roles", "7,A,1,g\n8,A,2,g\n", "A: <g> A1 A2", "",
        { columns = "-,row,seat,category" } },
    { "must have the mapped columns", "Line,Chair\nA,1\n", false, "no column 'Lane'",
        { columns = "row=Lane,seat=Chair" } },
    { "reports the lines above it", "Town hall\nrow,seat\nA,1-2\n", "A: A1 A2", "line 1: 'Town hall'" },
    { "reports cells that it does not name", "row,seat\nA,1-2,broken\n", "A: A1 A2", "line 2, column 3: 'broken'" },
})

cases("a total", {
    { "is not a seat", "section,row,seats\nPit,A,1-2\nTotal,1,\n", "Pit/A: A1 A2", "line 3: 'Total 1' is a total" },
    { "may name its section", "section,row,seats\nPit,A,1-2\nPit total,1,2\n", "Pit/A: A1 A2", "is a total" },
    { "may have no word", "row,seats\nA,2\nB,1\n,3\n", "A: A1 A2; B: B1", "line 4: '3' is a total" },
    { "is compared with the seats", "row,seats\nA,1-2\nGesamt,3\n", "A: A1 A2", "the total is 3, but 2 seats" },
})

cases("a typed line", {
    { "may end with a flag", "Stalls\nA 1-2\nB 1-2 (wheelchair)\nC 1-2\n",
        "Stalls/A: A1 A2; Stalls/B: B1* B2*; Stalls/C: C1 C2", "line 3: 'wheelchair'" },
    { "may end with a remark", "A 1-2 (near the exit)\n", "A: A1 A2", "line 1: the remark 'near the exit'" },
    { "may end with a category", "A 1-2 gold, 3-4 silver\n", "A: <gold> A1 A2 <silver> A3 A4", "as a category" },
    { "may have a range of rows", "Rows A-B: 1-2\nRows 1 to 2 seats 1-1\n", "A: A-1 A-2; B: B-1 B-2; 1: 1-1; 2: 2-1" },
    { "may have rows past Z", "Z-AB 1-1\n", "Z: Z1; AA: AA1; AB: AB1", "the rows Z AA AB" },
    { "may flag single seats", "W 1-2, 3 wheelchair, 4 companion\nX 1 (wheelchair)\n", "W: W1 W2 W3* W4; X: X1*",
        "made 1 seat accessible" },
    { "may flag a count of seats", "W 2 seats wheelchair\n", "W: W1* W2*" },
    { "warns if a flag follows several ranges", "W 1-2, 3-4 wheelchair\n", "W: W1* W2* | W3* W4*", "all 4 seats" },
    { "warns if a word after a row's name becomes the row", "Pit 3 wheelchair, 1-2\n",
        "Pit_3/wheelchair: wheelchair1 wheelchair2", "'wheelchair' was read as a row" },
    { "is rejected if a number may be a seat or a count", "Stalls W 2 wheelchair\nA 1-2\n", false, "2-2" },
    { "is rejected if a number may be a price", "A 1-4 gold, 35\n", false, "'35' after the seats" },
    { "may have two ranges", "A 1-2 5-6\nB 1-2 and 5-6\n", "A: A1 A2 | A5 A6; B: B1 B2 | B5 B6", "" },
    { "may have two rows", "A 1-2; B 1-3\n", "A: A1 A2; B: B1 B2 B3", "" },
    { "may have labels, lists, counts or marks", "A1-A2\nB: 1,2\nC: 2 seats\nD xx x\n",
        "A: A1 A2; B: B1 B2; C: C1 C2; D: D1 D2 | D3", "line 3" },
    { "may separate a numbered row with a comma", "Row 12, 1-2\n", "12: 12-1 12-2", "" },
    { "may have a section and a numbered row", "Left 7;1-2\nLeft 8 1, 3-4\n", "Left/7: 7-1 7-2; Left/8: 8-1 | 8-3 8-4",
        "" },
    { "may be a numbered block", "Block 1\nA 1-1\nBlock 2\nB 1-1\n", "Block_1/A: A1; Block_2/B: B1", "" },
    { "does not become a section if it is a damaged row", "A 1-2\nB eight\nC 1-2\n", false, "line 2: 'B eight'" },
    { "does not become a section if it is a remark", "A 1-1\nask at the desk\nB 1-1\n", "A: A1; B: B1", "line 2" },
    { "is rejected if it excludes seats", "A 1-14 (no 13)\n", false, "list the seats that exist" },
    { "is rejected if it names a seat twice", "A 1-4, 3-6\n", false, "seat '3' of row 'A' appears twice" },
})

local function pretix_seat(guid, number) return ('{"seat_guid":"%s","seat_number":"%s"}'):format(guid, number) end

cases("a name", {
    { "is the same in composed and decomposed Unicode", "section,row,seat\nS\u{fc}d,A,1\nSu\u{308}d,B,1\n",
        "S\u{fc}d/A: A1; S\u{fc}d/B: B1", "" },
    { "is normalised in JSON", '[{"section":"Su\u{308}d","row":"A","seats":1,"category":"e\u{301}"}]',
        "S\u{fc}d/A: <\u{e9}> A1", "" },
    { "ignores no-break spaces", "section,row,seat\nPit,A,1\nPit\u{a0},B,1\n", "Pit/A: A1; Pit/B: B1", "" },
    { "is reported if it looks mistyped", "section,row,seat\nStalls,A,1\nStalls,B,1\nStals,C,1\n",
        "Stalls/A: A1; Stalls/B: B1; Stals/C: C1", "line 4: 'Stalls' and 'Stals'" },
    { "is left out as a pretix alias if it is another seat's label", '{"zones":[{"name":"Z","rows":[{"row_number":"A",'
        .. '"seats":[' .. pretix_seat("A2", 1) .. "," .. pretix_seat("A1", 2) .. "]}]}]}", "Z/A: A1 A2",
            "the ID 'A2'" },
    { "is left out as a table's alias if it is another seat's label", "id,row,seat\nA2,A,1\nx,A,2\n", "A: A1 A2",
        "the ID 'A2'" },
})

cases("a file from another program", {
    { "may be in a Markdown code block", "```csv\nrow,seat\nA,1-2\n```\n", "A: A1 A2", "" },
    { "may have exponents and full-width digits", "Row,Seats,,\nA,1E+00,\u{ff12},3.0\n", "A: A1 A2 A3", "" },
    { "may have terminal colours and padding", "row,seat,category\nA,1,\27[32mgold\27[0m\0\n", "A: <gold> A1", "" },
    { "may have only one known column", "flight,seat_number\nL5,A1\nL5,A2\n", "A: A1 A2", "'flight'" },
    { "may have a footer", "row,seat\nA,1-2\nPrinted 2026-01-01\n", "A: A1 A2", "line 3, column 1" },
    { "is reported if it lists aisles", "row,seat,type\nA,1,aisle\n", "A: <aisle> A1", "line 2, column 3" },
    { "is reported if its seats are shuffled", "1A\n1C\n1B\n", "1: 1A 1C 1B", "line 1: the seats of row '1'" },
    { "may have one known column and one mapped by number", "flight,seat\nL5,A1\nL6,A1\nL6,A2\n", "A: A1 A2", "",
        { columns = "hall=1", hall = "L6" } },
    { "may be a bare list of labels", "1A,\n1B,\n", "1: 1A 1B", "" },
    { "does not get a section from its title", "Annual report\nA,1,2,3\n", "A: A1 A2 A3", "line 1: 'Annual report'" },
    { "is rejected if a first seat is not a number", "Row,From,To\nA,NaN,12\n", false, "line 2, column 2" },
    { "is rejected if its columns are unknown numbers", "a,b,c,d\n7001,1,9042,150\n7002,2,9064,150\n", false,
        "line 1" },
    { "is rejected at the first label that cannot be split", "seat\nA1\n12 left\n", false, "line 3, column 1" },
})

cases("the short form", {
    { "rejects an object in place of a list", '{"rows":{"row":"A","seats":2},"areas":[{"name":"F","capacity":1}]}',
        false,
        "rows must be a list" },
    { "rejects options that do not apply", '{"rows":[{"row":"A","seats":2}]}', false, "--hall", { hall = "1" } },
})

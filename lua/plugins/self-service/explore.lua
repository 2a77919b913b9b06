-- The venue of `usher plugin explore`. A date can sell out, and a party of three gets a discount.
return {
    policy = [[return policy { codes = {}, price = function(_, ask, place)
        return place.event.attributes.price * (ask.size >= 3 and 80 or 100) // 100
    end }]],
    rows = { "A: ...." }, sizes = { 3, 4 },
    settings = { pass = true },
}

local function nothing() end

return plugin(require("usher.payments").definition {
    name = "small-provider", label = "Cheque", start = nothing, fetch = nothing,
})

--- What price lists add to orders. engine/order_features.lua describes the functions.
return { keep_terms = function(...) return require("features.price_data.sold_terms").keep(...) end }

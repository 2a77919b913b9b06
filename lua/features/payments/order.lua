--- What payments add to orders. engine/order_features.lua describes the functions.
return { unused_comp = require("features.payments.comps").unused }

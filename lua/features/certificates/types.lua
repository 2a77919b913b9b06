--- The response types for the public certificate.
local declare = require "node.api.declare"

declare.section "Certificates"

declare.object("Certificate", "The certificate that the nodes show to browsers.", {
    { "domains", "string[]", "Its names." },
    { "expires_at", "time", "When it expires." },
})

declare.object("CertificateStep", "The result of storing a step of a renewal.", {
    { "attempts", "integer", "How many attempts to get a certificate have ended." },
    { "issued?", "string", "For the step `read`: the data of the last step `issued`, whose key is sealed." },
    declare.INDEX,
})

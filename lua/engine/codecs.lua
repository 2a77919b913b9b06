--- Decoders and text functions that are implemented in C (src/sandbox/lua_codecs.c). The VMs of a node
--- have this module built in and never load this file. Specs, which run in plain Lua, get the same functions from the
--- test helpers.

---@class Codecs
--- Returns the text in Unicode Normalization Form C. Invalid text, or text over 1,024 bytes, is returned unchanged.
---@field nfc fun(text: string): string
--- Returns the text in lower case and without accents, for comparisons. Invalid text, or text over 1,024 bytes, is
--- returned unchanged.
---@field fold fun(text: string): string
--- Returns the edit distance, ignoring ASCII case. Swapping two adjacent bytes counts as one edit. The result is 64 if
--- either text is longer than 63 bytes.
---@field distance fun(a: string, b: string): integer
--- Converts a text file to UTF-8 without a byte order mark. Returns nothing if the file uses a legacy code page.
---@field text fun(bytes: string): string?
--- The functions behind usher.crypto (src/sandbox/lua_crypto.c).
---@field crypto table<string, function>
--- Returns the QR code as a PNG image with `scale` pixels per module, or as an SVG image if `scale` is 0.
---@field qr fun(text: string, scale: integer): string
--- Unpacks a raw DEFLATE stream. Returns nothing unless the stream holds exactly `size` bytes.
---@field inflate fun(packed: string, size: integer): string?
---@field crc32 fun(bytes: string): integer
--- Iterates over an XML document. Each step returns one of: "open", name, attributes; "close", name;
--- "text", a piece of text; "error", the reason. Names have no namespace prefix. The caller must stop at "error".
---@field xml fun(document: string): fun(): string?, string, table<string, string>?

---@type Codecs
return require("usher.test.core").codecs

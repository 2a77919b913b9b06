--- Validates and stores the pictures of productions. A key-value entry is too small for a picture, so each picture is
--- stored in parts. src/net/http/shop/http_shop_picture.c serves the pictures.
---
---   \1picture:NAME      { type =, parts =, public_type = }. `public_type` equals `type` if the picture is public.
---   \1picture:NAME/NN   one part, in base64
---
--- NAME consists of the production's ID and a hash of the content.
local crypto = require "usher.crypto"
local policy = require "engine.policy"
local stored = require "features.productions.stored"

local M = {}

local PREFIX = stored.picture.prefix
local BYTES_MAX = 512 * 1024 -- A picture's size is limited, because every node keeps all pictures in memory.
local SIDE_PIXELS_MAX = 4096 -- Even a small file can decode to a picture too large for a phone's memory.
local PART_BYTES = 30000 -- Its base64 fits in one value. A multiple of 3, so that the encoded parts can be joined.

--- Reads an unsigned integer from a string. `high` and `low` are the positions of its most and least significant bytes,
--- so both byte orders work.
local function number_at(bytes, high, low)
    local number = 0
    for at = high, low, high < low and 1 or -1 do number = number << 8 | bytes:byte(at) end
    return number
end

--- Returns the width and height of a complete PNG file, or nil.
local function png_size(bytes)
    -- A PNG file starts with a signature and the chunk IHDR (33 bytes together), and ends with the chunk IEND (12
    -- bytes). IHDR has the width in bytes 17 to 20, and the height in bytes 21 to 24.
    if #bytes < 45 or bytes:sub(1, 16) ~= "\137PNG\r\n\26\n\0\0\0\rIHDR" then return nil end
    if not bytes:find("\0\0\0\0IEND\174B`\130", 34, true) then return nil end
    return number_at(bytes, 17, 20), number_at(bytes, 21, 24)
end

--- The markers from 0xC0 to 0xCF start a JPEG frame, except for these.
local NOT_A_FRAME = { [0xC4] = true, [0xC8] = true, [0xCC] = true }

--- Returns the width and height of a complete JPEG file, or nil.
local function jpeg_size(bytes)
    if bytes:sub(1, 2) ~= "\255\216" then return nil end -- The start-of-image marker.
    local at = 3
    while at + 9 <= #bytes and bytes:byte(at) == 0xFF do
        local marker = bytes:byte(at + 1)
        if marker & 0xF0 == 0xC0 and not NOT_A_FRAME[marker] then -- A frame header, which has the picture's size.
            if not bytes:find("\255\217", at, true) then return nil end -- The end-of-image marker is missing.
            -- The header has the height first, and then the width.
            return number_at(bytes, at + 7, at + 8), number_at(bytes, at + 5, at + 6)
        end
        -- Skip a fill byte (0xFF), or the two-byte marker and its segment, which starts with its own length.
        at = at + (marker == 0xFF and 1 or 2 + number_at(bytes, at + 2, at + 3))
    end
end

--- Returns the width and height of a complete WebP file, or nil.
local function webp_size(bytes)
    if #bytes < 30 or bytes:sub(1, 4) ~= "RIFF" or bytes:sub(9, 12) ~= "WEBP" then return nil end
    -- Bytes 5 to 8 hold the size of the rest of the file, and bytes 13 to 16 name the format. WebP numbers are
    -- little-endian. number_at takes the position of the most significant byte first.
    if number_at(bytes, 8, 5) + 8 > #bytes then return nil end -- The file is shorter than its header declares.
    local format = bytes:sub(13, 16)
    if format == "VP8X" then -- Extended format: width - 1 and height - 1 in three bytes each.
        return number_at(bytes, 27, 25) + 1, number_at(bytes, 30, 28) + 1
    elseif format == "VP8L" and bytes:byte(21) == 0x2F then -- Lossless: width - 1 and height - 1 in 14 bits each.
        local bits = number_at(bytes, 25, 22)
        return (bits & 0x3FFF) + 1, (bits >> 14 & 0x3FFF) + 1
    elseif format == "VP8 " and bytes:sub(24, 26) == "\157\1\42" then -- Lossy format, with its start code.
        -- Width and height have 14 bits each.
        return number_at(bytes, 28, 27) & 0x3FFF, number_at(bytes, 30, 29) & 0x3FFF
    end
end

local FORMATS = { { "image/png", png_size }, { "image/jpeg", jpeg_size }, { "image/webp", webp_size } }

local function reject_picture(code, message, hint)
    policy.deny { code = code, message = "--picture: " .. message, hint = hint }
end

--- Detects a picture's media type from its content. Rejects the request if the file is not a PNG, JPEG or WebP picture,
--- or is too large.
local function media_type_of(bytes)
    if #bytes > BYTES_MAX then
        reject_picture("TOOBIG", ("the file is larger than %d KiB"):format(BYTES_MAX // 1024), "scale the picture down")
    end
    for _, format in ipairs(FORMATS) do
        local media_type, read_size = format[1], format[2]
        local width, height = read_size(bytes) -- Nil if the file is not in this format.
        if width and math.max(width, height) > SIDE_PIXELS_MAX then
            reject_picture("TOOBIG", ("the picture has %d by %d pixels"):format(width, height),
                ("scale it down to at most %d pixels on each side"):format(SIDE_PIXELS_MAX))
        elseif width and math.min(width, height) > 0 then
            return media_type
        end
    end
    reject_picture("BADARG", "this is not a complete PNG, JPEG or WebP file", "give @FILE or a data: URL in base64")
end

--- Decodes base64 that may contain line breaks and spaces, or returns nil.
local function decode_base64(text) return crypto.from_base64(text) or crypto.from_base64((text:gsub("%s", ""))) end

local function part_key(name, number) return ("%s%s/%02d"):format(PREFIX, name, number) end

--- Stores a picture and returns its name. Guests cannot see the picture until M.set_public is called.
---@param tx Tx
---@param owner string The production's ID.
---@param source string The bytes of the file, or a data: URL.
---@return string name
function M.store(tx, owner, source)
    -- If `source` is a data: URL, find where its base64 text starts. Only the first 100 bytes are searched.
    local encoded_at = source:sub(1, 100):match "^data:[^,]*;base64,()"
    local bytes = source
    if encoded_at then bytes = decode_base64(source:sub(encoded_at)) or "" end -- media_type_of rejects "".
    local record = { type = media_type_of(bytes), parts = (#bytes - 1) // PART_BYTES + 1 }
    local name = ("%s.%s"):format(owner, crypto.hex(crypto.sha256(bytes):sub(1, 8)))
    for i = 1, record.parts do
        tx:set(part_key(name, i), crypto.base64(bytes:sub((i - 1) * PART_BYTES + 1, i * PART_BYTES)))
    end
    tx:set(PREFIX .. name, record)
    return name
end

--- Returns a stored picture as a data: URL.
---@param tx Tx
---@param name string
---@return string
function M.data_url(tx, name)
    local record, parts = tx:get(PREFIX .. name), {}
    for i = 1, record.parts do parts[i] = tx:get(part_key(name, i)) end
    return "data:" .. record.type .. ";base64," .. table.concat(parts)
end

--- Returns the path at which the shop serves a picture.
---@param name string
---@return string
function M.path(name) return "/shop/pictures/" .. name end

--- Makes a picture public or private. The shop serves a picture to guests only if its record has a `public_type`.
---@param tx Tx
---@param name string
---@param public boolean
function M.set_public(tx, name, public)
    local record = tx:get(PREFIX .. name)
    record.public_type = public and record.type or nil
    tx:set(PREFIX .. name, record)
end

--- Deletes a stored picture.
---@param tx Tx
---@param name string
function M.delete(tx, name)
    for i = 1, tx:get(PREFIX .. name).parts do tx:set(part_key(name, i), nil) end
    tx:set(PREFIX .. name, nil)
end

return M

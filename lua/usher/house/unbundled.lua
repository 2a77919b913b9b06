--- Returns the files of a bundle, by name. A bundle is one string, in which file names and file contents alternate.
---@param bundle string
---@return table<string, string>
return function(bundle)
    local files, at = {}, 1
    local function next_text() -- Reads the bundle's next string, which is prefixed with its length as a varint.
        local length, shift = 0, 0
        repeat
            local byte = bundle:byte(at)
            -- Each byte has 7 bits of the length, lowest first. The top bit is set if another byte follows.
            length = length | (byte & 127) << shift
            shift, at = shift + 7, at + 1
        until byte < 128
        at = at + length
        return bundle:sub(at - length, at - 1)
    end
    while at <= #bundle do
        local name = next_text()
        files[name] = next_text()
    end
    return files
end

--- Builds small .xlsx and .ods files for the specs of the plan reader.
local crc32 = require("usher.house.core").codecs.crc32

local M = {}

--- Wraps bytes in a raw DEFLATE stream of uncompressed blocks.
local function deflate(bytes)
    local blocks = {}
    for at = 1, math.max(#bytes, 1), 65535 do
        local block = bytes:sub(at, at + 65534)
        blocks[#blocks + 1] = string.pack("<BI2I2", at + 65535 > #bytes and 1 or 0, #block, #block ~ 0xffff) .. block
    end
    return table.concat(blocks)
end

--- Builds a ZIP archive. A file is its content, or { packed = DEFLATE stream, size =, crc = }.
function M.zip(files)
    local names, body, directory = {}, "", ""
    for name in pairs(files) do names[#names + 1] = name end
    table.sort(names)
    for _, name in ipairs(names) do
        local file = files[name]
        if type(file) == "string" then file = { packed = deflate(file), size = #file, crc = crc32(file) } end
        local fields = string.pack("<I2I2I2I4I4I4I4I2I2", 20, 0, 8, 0, file.crc, #file.packed, file.size, #name, 0)
        directory = directory .. "PK\1\2\20\0" .. fields .. string.pack("<I2I2I2I4I4", 0, 0, 0, 0, #body) .. name
        body = body .. "PK\3\4" .. fields .. name .. file.packed
    end
    return body .. directory .. "PK\5\6" .. string.pack("<I4I2I2I4I4I2", 0, #names, #names, #directory, #body, 0)
end

local ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

--- Returns bytes as a data: URL, as clients send a workbook.
function M.url(bytes)
    return "data:application/octet-stream;base64," .. bytes:gsub("..?.?", function(group)
        local value, text = string.unpack(">I3", group .. "\0\0"), ""
        for i = 0, #group do
            local index = (value >> 18 - 6 * i & 63) + 1
            text = text .. ALPHABET:sub(index, index)
        end
        return text .. ("="):rep(3 - #group)
    end)
end

local RELATIONSHIPS = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"

local function relationship(id, kind, target)
    return ('<Relationship Id="%s" Type="%s/%s" Target="%s"/>'):format(id, RELATIONSHIPS, kind, target)
end

--- Returns the files of an .xlsx workbook. A sheet is { name =, state =, xml = the content of <worksheet> }.
--- `sheets.strings` and `sheets.styles` are the content of those parts.
function M.xlsx_files(sheets)
    local files, list = {}, ""
    local links = relationship("s", "sharedStrings", "/xl/strings.xml") .. relationship("t", "styles", "styles.xml")
    for i, sheet in ipairs(sheets) do
        files[("xl/worksheets/%d.xml"):format(i)] = "<worksheet>" .. sheet.xml .. "</worksheet>"
        links = links .. relationship("r" .. i, "worksheet", ("worksheets/%d.xml"):format(i))
        list = list .. ('<sheet name="%s" state="%s" r:id="r%d"/>'):format(sheet.name or "Plan",
            sheet.state or "visible", i)
    end
    files["_rels/.rels"] = "<Relationships>" .. relationship("w", "officeDocument", "xl/workbook.xml")
        .. "</Relationships>"
    files["xl/_rels/workbook.xml.rels"] = "<Relationships>" .. links .. "</Relationships>"
    files["xl/workbook.xml"] = ('<workbook xmlns:r="%s"><sheets>%s</sheets></workbook>'):format(RELATIONSHIPS, list)
    files["xl/strings.xml"] = "<sst>" .. (sheets.strings or "") .. "</sst>"
    files["xl/styles.xml"] = "<styleSheet>" .. (sheets.styles or "") .. "</styleSheet>"
    return files
end

local function xml_lines(lines, row_element, cell_of)
    local rows = {}
    for i, line in ipairs(lines) do
        local cells = {}
        for k, text in ipairs(line) do cells[k] = text:find "^<" and text or cell_of((text:gsub("&", "&amp;"))) end
        rows[i] = ("<%s>%s</%s>"):format(row_element, table.concat(cells), row_element)
    end
    return table.concat(rows)
end

--- Returns <sheetData> for lines of cells. A cell that starts with "<" is XML.
function M.xlsx_data(lines)
    return "<sheetData>" .. xml_lines(lines, "row", function(text)
        if text == "" then return "<c/>" end
        return (text:find "^%d+$" and "<c><v>%s</v></c>" or '<c t="inlineStr"><is><t>%s</t></is></c>'):format(text)
    end) .. "</sheetData>"
end

--- Returns the rows of an .ods table for lines of cells. A cell that starts with "<" is XML.
function M.ods_data(lines)
    return xml_lines(lines, "table:table-row", function(text)
        return text == "" and "<table:table-cell/>"
            or ('<table:table-cell office:value-type="string"><text:p>%s</text:p></table:table-cell>'):format(text)
    end)
end

--- Returns the files of an .ods workbook. A sheet is { name =, hidden =, xml = its rows }.
function M.ods_files(sheets)
    local tables = ""
    for _, sheet in ipairs(sheets) do
        tables = tables .. ('<table:table table:name="%s" table:style-name="%s">%s</table:table>'):format(
            sheet.name or "Plan", sheet.hidden and "off" or "on", sheet.xml)
    end
    return { mimetype = "application/vnd.oasis.opendocument.spreadsheet", ["content.xml"] = [[
<office:document-content><office:automatic-styles><style:style style:name="off" style:family="table">
<style:table-properties table:display="false"/></style:style></office:automatic-styles>
<office:body><office:spreadsheet>]] .. tables .. "</office:spreadsheet></office:body></office:document-content>" }
end

function M.xlsx(lines) return M.zip(M.xlsx_files { { xml = M.xlsx_data(lines) } }) end
function M.ods(lines) return M.zip(M.ods_files { { xml = M.ods_data(lines) } }) end

return M

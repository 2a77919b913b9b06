--- Compiles Lua source without running it, and decodes the result of string.dump (ldump.c and lopcodes.h of Lua 5.4).
local M = {}

--- The operations in the order of their numbers.
local OPERATIONS = {}
for name in ([[MOVE LOADI LOADF LOADK LOADKX LOADFALSE LFALSESKIP LOADTRUE LOADNIL GETUPVAL SETUPVAL GETTABUP GETTABLE
    GETI GETFIELD SETTABUP SETTABLE SETI SETFIELD NEWTABLE SELF ADDI ADDK SUBK MULK MODK POWK DIVK IDIVK BANDK BORK
    BXORK SHRI SHLI ADD SUB MUL MOD POW DIV IDIV BAND BOR BXOR SHL SHR MMBIN MMBINI MMBINK UNM BNOT NOT LEN CONCAT CLOSE
    TBC JMP EQ LT LE EQK EQI LTI LEI GTI GEI TEST TESTSET CALL TAILCALL RETURN RETURN0 RETURN1 FORLOOP FORPREP TFORPREP
    TFORCALL TFORLOOP SETLIST CLOSURE VARARG VARARGPREP EXTRAARG]]):gmatch "%S+" do
    OPERATIONS[#OPERATIONS + 1] = name
end

local HEADER_BYTES = 32
local TRUE, FALSE, INTEGER, FLOAT, NIL = 17, 1, 3, 19, 0 -- The tags of constants. All others are strings.
local ABSOLUTE_LINE = -128

--- An operation, with its operands in every encoding.
---@class Instruction
---@field op string
---@field a integer
---@field b integer
---@field c integer
---@field k boolean
---@field bx integer
---@field signed_b integer
---@field signed_bx integer
---@field jump integer
---@field line integer

--- A compiled function. All lists start at 1, whereas the operands that index them start at 0.
---@class Prototype
---@field line integer
---@field parameter_count integer
---@field code Instruction[]
---@field constants { value: any }[]
---@field upvalues { is_local: boolean, index: integer }[] A register or an upvalue of the enclosing function.
---@field functions Prototype[]
---@field locals { name: string, from: integer, to: integer }[] In scope from the instruction `from`, and before `to`.

---@param word integer
---@return Instruction
local function instruction(word)
    local b, bx = word >> 16 & 255, word >> 15
    return { op = OPERATIONS[(word & 127) + 1], a = word >> 7 & 255, k = bx & 1 == 1, b = b, c = word >> 24, bx = bx,
        signed_b = b - 127, signed_bx = bx - 65535, jump = (word >> 7) - 16777215, line = 0 }
end

--- Returns the main function of a file, or nil if the file does not compile.
---@param source string
---@return Prototype?
function M.compile(source)
    local chunk = load(source, "=", "t")
    if not chunk then return nil end
    local dump, at = string.dump(chunk), HEADER_BYTES + 1
    local function read(format)
        local value
        value, at = string.unpack(format, dump, at)
        return value
    end
    local function number()
        local n, byte = 0, 0
        while byte < 128 do
            byte = read "B"
            n = n << 7 | byte & 127
        end
        return n
    end
    local function text() return read("c" .. math.max(number() - 1, 0)) end
    local function list(element)
        local out = {}
        for i = 1, number() do out[i] = element() end
        return out
    end
    local function constant()
        local tag = read "B"
        if tag == TRUE or tag == FALSE then return { value = tag == TRUE } end
        return tag == NIL and {} or { value = tag == INTEGER and read "j" or tag == FLOAT and read "n" or text() }
    end
    local function prototype()
        text()
        local f = { line = number() }
        number()
        f.parameter_count = read "Bxx"
        f.code = list(function() return instruction(read "I4") end)
        f.constants = list(constant)
        f.upvalues = list(function() return { is_local = read "B" == 1, index = read "Bx" } end)
        f.functions = list(prototype)
        local line, steps, absolute = f.line, list(function() return read "b" end), {}
        for _ = 1, number() do
            local position = number() + 1
            absolute[position] = number()
        end
        for i, step in ipairs(steps) do
            line = step == ABSOLUTE_LINE and absolute[i] or line + step
            f.code[i].line = line
        end
        f.locals = list(function() return { name = text(), from = number() + 1, to = number() + 1 } end)
        list(text)
        return f
    end
    return prototype()
end

return M

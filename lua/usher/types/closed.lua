---@meta
--- Makes the Lua language server report misspelled keys in table constructors, where it normally accepts any key. In a
--- class that inherits from `Closed`, every undeclared key has the type `UnknownKey`. No real value has that type, so
--- using such a key is a type error.

--- The type that `Closed` gives to undeclared keys. No value should match this type. The class has a required dummy
--- field, because the language server would accept any table for a class without one.
---@class UnknownKey
---@field check_the_spelling_of_this_key true

---@class Closed
---@field [string] UnknownKey

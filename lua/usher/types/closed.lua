---@meta
--- The language server accepts any key in a table constructor. A class that inherits from `Closed` gives all undeclared
--- keys a type that no value has, so that a misspelled key is reported.

--- The type of undeclared keys. Its required field makes the language server reject table values too, which would
--- otherwise match any class.
---@class UnknownKey
---@field check_the_spelling_of_this_key true

---@class Closed
---@field [string] UnknownKey

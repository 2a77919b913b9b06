--- Returns how the user of a read-only console can write. The client and the node both say it.
---@param is_fixed? boolean Whether the console was started with --read-only.
---@return string
return function(is_fixed)
    return is_fixed and "start a console without --read-only" or "allow writes with `read-only off`"
end

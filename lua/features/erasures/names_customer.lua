--- Returns whether a text, or a word in it, is the ID of an erased customer.
---@param text string
---@param is_erased fun(customer: string): boolean
---@return boolean
return function(text, is_erased)
    for word in text:gmatch '[^%s/:,="]+' do
        if is_erased(word) then return true end
    end
    return is_erased(text:match "^%-%-[%w-]+=(.*)" or text)
end

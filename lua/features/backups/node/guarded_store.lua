--- The only way in which a node changes the off-site store. It keeps these rules:
---
--- - An object is replaced only by one that begins with the same bytes, or after it has been copied aside. The node's
---   sign of life is the exception.
--- - An object is deleted only because its retention has ended, or because the store has its entries elsewhere too, or
---   because they are a copy's.
--- - A node changes nothing outside `aside/` until it knows that its cluster has all of the store's history.
local crypto = require "usher.crypto"
local offsite_files = require "features.backups.offsite_files"

local M = {}

---@class GuardedStore
---@field private folder S3Folder
---@field private objection fun(): table?
local Store = {}
Store.__index = Store

---@param key string
---@return string?
function Store:find(key) return self.folder:find(key) end

---@param start? string
---@return table<string, integer>
function Store:list(start) return self.folder:list(start) end

---@param cursor? table
---@return S3Version[], table?
function Store:versions(cursor) return self.folder:versions(cursor) end

---@return boolean?
function Store:is_versioned() return self.folder.is_versioned end

---@return integer ms
function Store:time() return self.folder:time() end

--- Replaces the node's sign of life.
---@param key string
---@param body string
function Store:sign(key, body) self.folder:put(key, body) end

---@param key string That of a sign of life.
function Store:drop_sign(key) self.folder:delete(key) end

--- Raises the reason why this node must not change an object, if there is one.
---@private
function Store:permit(key)
    local objection = not offsite_files.is_aside(key) and self.objection()
    if objection then error(objection, 0) end
end

--- Makes an object begin with `body`, unless it has other bytes or more. Returns false in that case.
---@param key string
---@param body string
---@return boolean
function Store:extend(key, body)
    self:permit(key)
    local stored = self.folder:find(key)
    self:permit(key) -- The response may have shown by the store's clock that the machine has gone back.
    if stored and stored ~= body:sub(1, #stored) then return false end
    if stored ~= body then self.folder:put(key, body) end
    return true
end

--- Makes an object begin with `body`, whatever it has.
---@param key string
---@param body string
function Store:replace(key, body)
    self:permit(key)
    local stored = self.folder:find(key)
    if stored and stored:sub(1, #body) == body then return end
    if stored and stored ~= body:sub(1, #stored) then
        local label = "replaced-" .. crypto.hex(crypto.sha256(stored):sub(1, 8))
        self.folder:put(offsite_files.aside(label, key), stored)
    end
    self.folder:put(key, body)
end

--- Deletes an object whose retention has ended, or one of its versions.
---@param key string
---@param version? string
function Store:expire(key, version)
    self:permit ""
    self.folder:delete(key, version)
end

---@param file OffsiteFile
---@param label string
function Store:copy_aside(file, label)
    for part in pairs(file.parts) do
        local key = offsite_files.key(file, part)
        self.folder:put(offsite_files.aside(label, key), self.folder:get(key))
    end
end

--- Deletes a file that is no part of the cluster's history. Its first part goes last, so the rest is found again.
---@param file OffsiteFile
function Store:remove(file)
    local last = 0
    for part in pairs(file.parts) do last = math.max(last, part) end
    for part = last, 0, -1 do
        for edition = 0, file.editions[part] or 0 do self.folder:delete(offsite_files.key(file, part, edition)) end
    end
end

--- Deletes what was set aside under a label.
---@param label string
function Store:remove_aside(label)
    for key in pairs(self.folder:list(offsite_files.aside(label, ""))) do self.folder:delete(key) end
end

---@param folder S3Folder
---@param objection fun(): table? Returns the error to raise while the cluster may lack some of the store's history.
---@return GuardedStore
function M.new(folder, objection) return setmetatable({ folder = folder, objection = objection }, Store) end

return M

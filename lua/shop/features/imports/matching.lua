--- Decides which earlier record each entry of a file stands for, and so what the file changes.
---
--- Two sellers may use the same order number, so an ID alone identifies an entry only within one named source.
--- Otherwise the buyer, the barcodes and the seats decide, which a step compares (features/imports/likeness.lua).
local crypto = require "usher.crypto"

local M = {}

---@class ImportChange
---@field kind "added"|"changed"|"moved"|"removed"|"missing"|"elsewhere"
---@field item table What a step gets.
---@field line? integer
---@field order? string The earlier order.
---@field owner? string The other source that has the entry. Such a change is refused.
---@field result? table

---@class ImportMatching
---@field source? string The name of the file's source.
---@field set table The import's options.
---@field can_move? boolean Whether an entry can change its scope.
---@field compare fun(pairs: table[]) Sends the `item` of each pair, and sets its `result`.

local function hash(text) return crypto.hex(crypto.sha256(text):sub(1, 12)) end

--- Returns what a record's key has in place of an entry's ID.
M.hash = hash

---@param key string A record's key: SCOPE\1HASH, and a suffix such as ".2" if several entries have that ID.
---@return string
function M.scope_of(key) return key:match "^[^\1]*" end

local function is_in_scope(record, entry) return M.scope_of(record.key) == (entry.scope or "") end
local function are_rivals(source, other) return source and other and source ~= other end

local function pair_of(state, record)
    return { state = state, record = record,
        item = { key = record.key, value = state.entry.value or state.entry.ended, count = state.entry.count } }
end

--- Returns whether an entry is the order that has its ID.
---@param likeness? ImportLikeness Nil if the cluster cannot compare yet.
local function is_same_order(likeness, is_rival)
    if not likeness then return not is_rival end
    if is_rival then return likeness.buyer or likeness.barcode and likeness.buyer == nil end
    return likeness.buyer ~= false or likeness.barcode or likeness.seat
end

local function match(state, record) state.record, record.is_matched = record, true end

--- Gives each entry the `record` that it has in its own scope.
local function match_in_scope(states, how)
    local doubts = {}
    for _, state in ipairs(states) do
        local candidates, certain = {}, nil
        for _, record in ipairs(state.namesakes) do
            if is_in_scope(record, state.entry) then
                candidates[#candidates + 1] = record
                local is_own = how.source and record.source == how.source
                if is_own or not certain and record.digest == state.digest then certain = record end
            end
        end
        if certain then match(state, certain) end
        for _, record in ipairs(certain and {} or candidates) do
            if record.id then
                doubts[#doubts + 1] = pair_of(state, record)
            elseif are_rivals(how.source, record.source) then -- A code or a member's number exists only once.
                state.owner = record.source
            else
                match(state, record)
            end
        end
    end
    how.compare(doubts)
    for _, needs_proof in ipairs { true, false } do
        for _, pair in ipairs(doubts) do
            local is_rival = needs_proof or are_rivals(how.source, pair.record.source)
            if not pair.state.record and is_same_order(pair.result.likeness, is_rival) then
                match(pair.state, pair.record)
            end
        end
    end
end

--- Gives an entry the record `from` which it has moved. If the file lacks that record's scope, one barcode may also be
--- meant for both, so the record is only noted as `elsewhere`.
local function match_moves(states, has_scope, how)
    local doubts = {}
    for _, state in ipairs(states) do
        local is_news = state.digest and state.digest ~= (state.record or {}).digest
        for _, record in ipairs(is_news and state.namesakes or {}) do
            if not (record.is_matched or is_in_scope(record, state.entry) or are_rivals(how.source, record.source)) then
                doubts[#doubts + 1] = pair_of(state, record)
            end
        end
    end
    how.compare(doubts)
    for _, pair in ipairs(doubts) do
        local state, record, likeness = pair.state, pair.record, pair.result.likeness
        if likeness and not (state.from or record.is_matched) then
            local is_covered = has_scope[M.scope_of(record.key)]
            local is_reissued = is_covered and not state.record and state.entry.value.reference
                and (likeness.buyer or likeness.buyer == nil and how.source and how.source == record.source)
            if is_reissued or likeness.barcode and (is_covered or how.set.elsewhere == "remove") then
                state.from, record.is_matched = record, true
            elseif likeness.barcode and not state.record then
                state.elsewhere = record
            end
        end
    end
end

local function key_for(state)
    if state.record then return state.record.key end
    local first, is_taken = (state.entry.scope or "") .. "\1" .. hash(state.entry.id), {}
    local key, number = first, 1
    for _, record in ipairs(state.namesakes) do is_taken[record.key] = true end
    while is_taken[key] do key, number = ("%s.%d"):format(first, number + 1), number + 1 end
    return key
end

local function states_of(entries, records)
    local by_id, states, has_scope, none = {}, {}, {}, {}
    for _, record in ipairs(records) do
        local id = record.key:match "\1(%x*)" or ""
        by_id[id] = by_id[id] or {}
        table.insert(by_id[id], record)
    end
    for i, entry in ipairs(entries) do
        states[i] = { entry = entry, namesakes = by_id[hash(entry.id)] or none,
            digest = entry.value ~= nil and hash(json.encode(entry.value)) }
        has_scope[entry.scope or ""] = true
    end
    return states, has_scope
end

---@class ImportDifferences
---@field changes ImportChange[] What makes the records agree with the entries: first the removals, which free seats.
---@field left ImportChange[] The records that stay although the file lacks them, or has them in another scope.
---@field adopted { item: table }[] The unchanged records that get the file's source.
---@field counts table<string, integer>
---@field has_scope table<string, true>

---@param entries ImportEntry[]
---@param records table[] As a step lists them.
---@param how ImportMatching
---@return ImportDifferences
function M.differences(entries, records, how)
    local states, has_scope = states_of(entries, records)
    match_in_scope(states, how)
    if how.can_move then match_moves(states, has_scope, how) end
    local of = { removed = {}, moved = {}, changed = {}, added = {}, missing = {}, elsewhere = {} }
    local counts, adopted = { same = 0, left_out = 0 }, {}
    local is_own_source = { [""] = true, [how.source or ""] = true }
    local function note(kind, item, line, record, owner)
        table.insert(of[kind], { kind = kind, item = item, line = line, order = record and record.id })
        if owner then of[kind][#of[kind]].owner = owner end
    end
    for i, state in ipairs(states) do
        local entry, record, from = state.entry, state.record, state.from
        local source = how.source or (record or from or {}).source
        is_own_source[source or ""] = true -- A file without a name continues the sources whose entries it has.
        if not state.digest and record then
            note("removed", { key = record.key }, entry.line, record)
        elseif not state.digest then
            counts.left_out = counts.left_out + 1
        elseif record and record.digest == state.digest then
            counts.same = counts.same + 1
            if source and not record.source then
                adopted[#adopted + 1] = { item = { key = record.key, source = source } }
            end
        else
            note(from and "moved" or record and "changed" or "added", { key = key_for(state), digest = state.digest,
                value = entry.value, count = entry.count, amount = entry.amount, currency = entry.currency,
                source = source, from = from and from.key }, entry.line, from or record, state.owner)
        end
        if state.elsewhere then note("elsewhere", { key = state.elsewhere.key }, entry.line, state.elsewhere) end
        states[i] = nil -- A large file fills most of a script's memory.
    end
    for _, record in ipairs(records) do
        if not record.is_matched and has_scope[M.scope_of(record.key)] and is_own_source[record.source or ""] then
            note(how.set.missing == "remove" and "removed" or "missing", { key = record.key }, nil, record)
        end
    end
    counts.missing, counts.elsewhere = #of.missing, #of.elsewhere
    local function joined(...)
        local all = {}
        for _, list in ipairs { ... } do table.move(list, 1, #list, #all + 1, all) end
        return all
    end
    return { changes = joined(of.removed, of.moved, of.changed, of.added), left = joined(of.elsewhere, of.missing),
        adopted = adopted, counts = counts, has_scope = has_scope }
end

return M

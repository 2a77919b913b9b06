--- The hook `tick`, which deletes what is no longer needed. Each call examines one page of each kind of data.
local PAGE = 200

local function is_event_over(tx, value)
    local event = tx:event(value.event)
    return not event or event.attributes.cancelled == true or (event.starts_at or math.huge) <= tx.now
end

--- An order loses its own contact details after the event if the configuration has `keep_contacts`.
local function has_outlived_order(tx, giver)
    return giver.starts_at <= tx.now and not (tx:order(giver.given) or {}).contact
end

local function sweep_records(tx, kind, is_outdated)
    local records, cursor = tx:records(kind), tx:get("after/" .. kind)
    local page, after = records:find({}, { after = cursor, limit = PAGE })
    for _, record in ipairs(page) do
        if is_outdated(tx, record) then records:delete(record.id) end
    end
    if after ~= cursor then tx:set("after/" .. kind, after) end
end

---@param tx Tx
return function(tx)
    local cursor = tx:get "cursor"
    local keys = tx:keys("", cursor or "cursor", PAGE) -- All keys but the cursors and "clock" sort after "cursor".
    for _, key in ipairs(keys) do
        local value = tx:get(key)
        if (value.expires_at or math.huge) <= tx.now or value.event and is_event_over(tx, value) then
            tx:set(key, nil)
        end
    end
    if keys[PAGE] ~= cursor then tx:set("cursor", keys[PAGE]) end
    sweep_records(tx, "waiter", is_event_over)
    sweep_records(tx, "giver", has_outlived_order)
end

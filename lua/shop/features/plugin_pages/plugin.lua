--- Adds the sections `page` and `shop` to `plugin{...}`, and views to its commands.
local views = require "features.plugin_pages.views"

local function copy(...) return require("features.plugins.loader").copy(...) end

local function prepare(prepared, definition, guard)
    local shop, page = copy(definition.shop or {}, function(f) return guard("shop", f) end), definition.page or {}
    prepared.shop, shop.slots, shop.pages = shop, copy(page.slots), copy(page.shop)
    for _, one in ipairs(shop.pages or {}) do
        local show = definition.link_conditions[one.name]
        one.show = show and guard("page " .. one.name, show)
    end
end

--- What the shop loses with the last plugin that has a key in its `shop` section.
local LOSSES = { sends_mail = "no plugin is left that mails the tickets, so buyers now get no mail" }

local function add_losses(warnings, tx, record)
    local is_offered = {}
    for _, key in ipairs(tx:keys(require("features.plugins.stored").plugin.prefix)) do
        local other = tx:get(key)
        for _, offer in ipairs(other.enabled and other.manifest.shop or {}) do is_offered[offer] = true end
    end
    for _, offer in ipairs(record.manifest.shop or {}) do
        if not is_offered[offer] then warnings[#warnings + 1] = LOSSES[offer] end
    end
end

---@type PluginExtension
return {
    sections = {
        shop = require("features.plugin_pages.offers").read,
        page = function(section) return section end, -- `complete` validates it, because that needs the plugin's files.
    },
    define = views.collect,
    complete = require("features.plugin_pages.page").complete,
    install = function(definition) views.wrap(definition, copy) end,
    prepare = prepare,
    add_losses = add_losses,
}

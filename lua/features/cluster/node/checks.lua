--- The checks of `doctor` for the cluster and its nodes.
local clock_checks = require "features.cluster.node.clock_checks"
local feature_level = require "features.cluster.node.feature_level"
local lua_checks = require "features.cluster.node.lua_checks"
local members = require "features.cluster.node.member_checks"
local profiles = require "features.cluster.node.profile_checks"
local sales_checks = require "features.cluster.node.sales_checks"
local space = require "features.cluster.node.space_checks"
local stability = require "features.cluster.node.stability_checks"
local start_checks = require "features.cluster.node.start_checks"

return {
    order = 10,
    members.quorum, members.leader, members.reporter, members.reach, members.lag, members.writes, clock_checks.check,
    members.digest, members.binary, members.policy, members.tzdata, space.disk, space.memory, members.files,
    space.led_alone, members.scripts, members.plugin_hosts,
    sales_checks.check, lua_checks.check, profiles.profiles, profiles.secrets,
    start_checks.check, stability.links, stability.crashes, feature_level.check,
}

--- The response types of the commands behind `usher apply`.
local declare = require "node.api.declare"
local section, object = declare.section, declare.object

section "Installations"

object("DeployedTogether", "The result of `deploy-together`.", {
    { "state?", "string", "Identifies the policy, the plugins and their settings before the change." },
    { "new_state?", "string", "The same after the change." },
    { "policy?", "PolicyVersion", "The policy's version, if the request has a policy." },
    { "policy_settings?", "string[]", "The settings that a new policy declares." },
    { "plugins?", "PluginChange[]", "The result for each plugin. A dry run lists those that fit one transaction." },
    { "secrets?", "any", "The names of the secrets that each plugin declares after the change." },
    { "managed?", "any", "The plugins and the names of the settings that the last `usher apply` has set." },
    { "already?", "boolean", "True for a repeated request, which has no results." },
    declare.INDEX,
})

object("JointRehearsal", "How recent requests would have been decided with another policy and other plugins.", {
    extends = "Rehearsal",
    { "migration", "PluginRehearsalMigration", "The result of the plugins' migrations." },
})

object("Applied", "The last `usher apply`. The first six fields are absent if there was none.", {
    { "author?", "string", "Who ran it." },
    { "time?", "time", "When it ended." },
    { "origin?", "string", "The folder or the Git URL." },
    { "commit?", "string", "The commit, if the files are from Git." },
    { "modified?", "boolean", "True if the folder had changes that were not committed." },
    { "profile?", "string", "The profile whose values were applied." },
    { "changed_since?", "string", "Present if the policy, a plugin or their settings have changed since. Says which." },
    { "node", "string", "The node that responds." },
    { "other_scripts", "string[]", "The members whose node scripts differ from this node's." },
    { "unreachable", "string[]", "The members whose node scripts are unknown." },
})

--- The module `usher.budget` lets the shipped plugins divide their work as the features do.
return { is_spent = require("engine.budget").is_spent }

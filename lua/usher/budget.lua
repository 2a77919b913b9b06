--- The module `usher.budget` lets the shipped plugins divide their work as the features do. It needs version 0.7.0.
return { is_spent = require("engine.budget").is_spent }

-- What `usher plugin explore` can buy.
return { setup = { "set-membership Friend 200 EUR --percent 50" } }

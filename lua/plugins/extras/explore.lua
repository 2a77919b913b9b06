-- What `usher plugin explore` can buy.
return { setup = { "set-extra gift Card 5000 EUR", "set-extra goods Programme 400 EUR --shop tickets" } }

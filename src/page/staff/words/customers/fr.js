/* French messages of the customer search and the page of a customer. */
export default {
    "find": "Trouver un client ou une commande",
    "search-help": "Cherchez dans tous les événements par nom, e-mail, téléphone, place, code, identifiant client ou numéro de "
        + "commande.",
    "found": { one: "{count} commande trouvée.", other: "{count} commandes trouvées." },
    "none-found": "Aucune commande trouvée.",
    "customer": "Client",
    "event": "Événement",
    "seats": "Places",
    "status": "État",
    "price": "Prix",
    "event-removed": "Événement supprimé",
    "due": "{amount} à payer",
    "owed": "{amount} à rembourser",
    "orders": { one: "{count} commande", other: "{count} commandes" },
    "too-many": "Il y a plus de commandes que cette page ne peut en afficher. Cet identifiant client est peut-être partagé ; il "
        + "ne peut donc pas être effacé ici.",
    "resend": "Renvoyer les billets",
    "resent": "L’e-mail va être envoyé.",
    "forget": "Effacer les données personnelles",
    "forget-question": "Effacer {name} ?",
    "forget-text": {
        one: "Le nom, les coordonnées et les réponses sont effacés de {count} commande. Les places et les paiements sont "
            + "conservés. Cette action est irréversible.",
        other: "Le nom, les coordonnées et les réponses sont effacés de {count} commandes. Les places et les paiements sont "
            + "conservés. Cette action est irréversible.",
    },
    "forget-live": {
        one: "{count} commande a encore des places. Vous ne pourrez plus la trouver par le nom ni contacter le client.",
        other: "{count} commandes ont encore des places. Vous ne pourrez plus les trouver par le nom ni contacter le client.",
    },
    "forget-confirm": "Effacer",
    "erased": "Les données personnelles du client ont été effacées.",
    "no-seats": "Articles seulement",
};

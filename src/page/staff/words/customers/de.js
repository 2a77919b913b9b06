/* German messages of the customer search and the page of a customer. */
export default {
    "find": "Kunden oder Bestellung suchen",
    "search-help": "Durchsucht alle Veranstaltungen nach Name, E-Mail-Adresse, Telefonnummer, Platz, Code, Kunden-ID oder "
        + "Bestellnummer.",
    "found": { one: "{count} Bestellung gefunden.", other: "{count} Bestellungen gefunden." },
    "none-found": "Keine Bestellungen gefunden.",
    "customer": "Kunde",
    "event": "Veranstaltung",
    "seats": "Plätze",
    "status": "Status",
    "price": "Preis",
    "event-removed": "Gelöschte Veranstaltung",
    "due": "{amount} offen",
    "owed": "{amount} zu erstatten",
    "orders": { one: "{count} Bestellung", other: "{count} Bestellungen" },
    "too-many": "Es gibt mehr Bestellungen, als diese Seite zeigen kann. Die Kunden-ID gehört vielleicht mehreren Personen und "
        + "lässt sich hier deshalb nicht löschen.",
    "resend": "Tickets erneut senden",
    "resent": "Die E-Mail wird gesendet.",
    "forget": "Personendaten löschen",
    "forget-question": "{name} löschen?",
    "forget-text": {
        one: "Name, Kontaktdaten und Antworten werden aus {count} Bestellung gelöscht. Plätze und Zahlungen bleiben erhalten. "
            + "Das lässt sich nicht rückgängig machen.",
        other: "Name, Kontaktdaten und Antworten werden aus {count} Bestellungen gelöscht. Plätze und Zahlungen bleiben "
            + "erhalten. Das lässt sich nicht rückgängig machen.",
    },
    "forget-live": {
        one: "{count} Bestellung hat noch Plätze. Sie können sie danach nicht mehr über den Namen finden und den Kunden nicht "
            + "mehr erreichen.",
        other: "{count} Bestellungen haben noch Plätze. Sie können sie danach nicht mehr über den Namen finden und den Kunden "
            + "nicht mehr erreichen.",
    },
    "forget-confirm": "Löschen",
    "erased": "Die Personendaten des Kunden wurden gelöscht.",
    "no-seats": "Nur Artikel",
};

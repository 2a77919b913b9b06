/* Spanish messages of the customer search and the page of a customer. */
export default {
    "find": "Buscar un cliente o un pedido",
    "search-help": "Busque en todos los eventos por nombre, correo, teléfono, asiento, código, ID de cliente o número de "
        + "pedido.",
    "found": { one: "{count} pedido encontrado.", other: "{count} pedidos encontrados." },
    "none-found": "No se han encontrado pedidos.",
    "customer": "Cliente",
    "event": "Evento",
    "seats": "Asientos",
    "status": "Estado",
    "price": "Precio",
    "event-removed": "Evento eliminado",
    "due": "{amount} pendiente",
    "owed": "{amount} por reembolsar",
    "orders": { one: "{count} pedido", other: "{count} pedidos" },
    "too-many": "Hay más pedidos de los que caben en esta página. Puede que varias personas compartan este ID de cliente, por "
        + "lo que no se puede borrar aquí.",
    "resend": "Reenviar entradas",
    "resent": "El correo se va a enviar.",
    "forget": "Borrar los datos personales",
    "forget-question": "¿Borrar a {name}?",
    "forget-text": {
        one: "El nombre, los datos de contacto y las respuestas se borran de {count} pedido. Los asientos y los pagos se "
            + "conservan. No se puede deshacer.",
        other: "El nombre, los datos de contacto y las respuestas se borran de {count} pedidos. Los asientos y los pagos se "
            + "conservan. No se puede deshacer.",
    },
    "forget-live": {
        one: "{count} pedido aún tiene asientos. Ya no podrá buscarlo por el nombre ni contactar con el cliente.",
        other: "{count} pedidos aún tienen asientos. Ya no podrá buscarlos por el nombre ni contactar con el cliente.",
    },
    "forget-confirm": "Borrar",
    "erased": "Se han borrado los datos personales del cliente.",
    "no-seats": "Solo artículos",
};

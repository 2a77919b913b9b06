export default {
    "disputes": "Pagos disputados",
    "disputes-text": "Estos compradores han reclamado su dinero a su banco. No les haga además un reembolso. Responda a la disputa en el proveedor de pagos y anule las entradas si ya no deben valer.",
    "dealt-with": "Resuelto",
    "test-takings": "De este importe, {amount} se pagaron en modo de prueba, así que ese dinero no se ha recibido.",
    "test-column": "De ello, en modo de prueba",
    "test-sales": "Entradas de estas pagadas en modo de prueba, sin dinero real: {number}",
};

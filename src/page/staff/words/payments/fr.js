export default {
    "disputes": "Paiements contestés",
    "disputes-text": "Ces acheteurs ont réclamé leur argent à leur banque. Ne les remboursez pas en plus. Répondez à la contestation chez le prestataire de paiement et annulez les billets s’ils ne doivent plus être valables.",
    "dealt-with": "Traité",
    "test-takings": "Sur ce montant, {amount} ont été payés en mode test. Cette somme n’a pas été encaissée.",
    "test-column": "Dont en mode test",
    "test-sales": "Billets payés en mode test, sans argent réel, parmi ceux-ci : {number}",
};

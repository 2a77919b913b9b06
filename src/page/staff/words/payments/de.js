export default {
    "disputes": "Angefochtene Zahlungen",
    "disputes-text": "Diese Käufer haben ihr Geld über ihre Bank zurückgefordert. Erstatten Sie ihnen nicht zusätzlich etwas. Beantworten Sie die Anfechtung beim Zahlungsanbieter und stornieren Sie die Karten, wenn sie nicht mehr gelten sollen.",
    "dealt-with": "Erledigt",
    "test-takings": "Davon wurden {amount} im Testmodus bezahlt. Dieses Geld ist nicht eingegangen.",
    "test-column": "Davon im Testmodus",
    "test-sales": "Davon im Testmodus ohne echtes Geld bezahlte Karten: {number}",
};

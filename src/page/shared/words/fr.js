export default {
    "map": "Plan de salle",
    "row": "Rang {row}",
    "seat-in-row": "Rang {row}, place {seat}",
    "seat-at-table": "{table}, place {seat}",
    "stage": "Scène",
    "zoom-in": "Agrandir",
    "zoom-out": "Réduire",
    "zoom-all": "Afficher toute la salle",
};

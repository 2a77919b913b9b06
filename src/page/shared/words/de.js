export default {
    "map": "Saalplan",
    "row": "Reihe {row}",
    "seat-in-row": "Reihe {row}, Platz {seat}",
    "seat-at-table": "{table}, Platz {seat}",
    "stage": "Bühne",
    "zoom-in": "Vergrößern",
    "zoom-out": "Verkleinern",
    "zoom-all": "Den ganzen Saal zeigen",
};

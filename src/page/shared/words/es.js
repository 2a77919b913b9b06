export default {
    "map": "Plano de la sala",
    "row": "Fila {row}",
    "seat-in-row": "Fila {row}, asiento {seat}",
    "seat-at-table": "{table}, asiento {seat}",
    "stage": "Escenario",
    "zoom-in": "Acercar",
    "zoom-out": "Alejar",
    "zoom-all": "Mostrar toda la sala",
};

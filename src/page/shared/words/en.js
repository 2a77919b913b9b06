/* Messages that both the shop and the box office use. */
export default {
    "map": "Seat map",
    "row": "Row {row}",
    "seat-in-row": "Row {row}, seat {seat}",
    "seat-at-table": "{table}, seat {seat}",
    "stage": "Stage",
    "zoom-in": "Zoom in",
    "zoom-out": "Zoom out",
    "zoom-all": "Show all seats",
};

/* Words that all pages share. */
export default {
    "map": "Seat map",
    "row": "Row {row}",
    "stage": "Stage",
    "zoom-in": "Zoom in",
    "zoom-out": "Zoom out",
    "zoom-all": "Show all seats",
};

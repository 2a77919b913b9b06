/* Messages of the form that arranges a chart's sections. */
export default {
    "title": "Bereiche von {chart} anordnen",
    "help": "Ebene 1 liegt der Bühne am nächsten. Die Bereiche einer Ebene liegen nebeneinander.",
    "level": "Ebene {number}",
    "move-forward": "{name} zur Bühne verschieben",
    "move-back": "{name} nach hinten verschieben",
    "move-left": "{name} nach links verschieben",
    "move-right": "{name} nach rechts verschieben",
    "reset": "Automatisch anordnen",
    "preview": "Vorschau des Saalplans",
    "has-coordinates": "Dieser Saalplan hat Koordinaten, die die Lage der Plätze bestimmen.",
    "one-section": "Dieser Saalplan hat nur einen Bereich.",
};

/* French messages of the form that arranges the sections of a seating chart. */
export default {
    "title": "Disposer les sections de {chart}",
    "help": "Le niveau 1 est le plus proche de la scène. Les sections d’un même niveau sont côte à côte.",
    "level": "Niveau {number}",
    "move-forward": "Rapprocher {name} de la scène",
    "move-back": "Éloigner {name} de la scène",
    "move-left": "Déplacer {name} à gauche",
    "move-right": "Déplacer {name} à droite",
    "reset": "Disposer automatiquement",
    "preview": "Aperçu du plan de salle",
    "has-coordinates": "Ce plan de salle a des coordonnées, qui déterminent la position des places.",
    "one-section": "Ce plan de salle n’a qu’une section.",
};

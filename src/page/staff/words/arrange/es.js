/* Messages of the form that arranges a chart's sections. */
export default {
    "title": "Organizar las secciones de {chart}",
    "help": "El nivel 1 es el más cercano al escenario. Las secciones de un nivel están una junto a otra.",
    "level": "Nivel {number}",
    "move-forward": "Acercar {name} al escenario",
    "move-back": "Alejar {name} del escenario",
    "move-left": "Mover {name} a la izquierda",
    "move-right": "Mover {name} a la derecha",
    "reset": "Organizar automáticamente",
    "preview": "Vista previa del plano",
    "has-coordinates": "Este plano tiene coordenadas, que determinan la posición de los asientos.",
    "one-section": "Este plano solo tiene una sección.",
};

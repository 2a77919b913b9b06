--- Why a whole file cannot be read. Each text has a message, and in a second line what to do.
local M = {}

local function export(en, de, fr, es)
    return { en .. "\nexport the list as CSV or as a workbook",
        de .. "\nExportieren Sie die Liste als CSV oder als Arbeitsmappe.",
        fr .. "\nExportez la liste en CSV ou en classeur.", es .. "\nExporte la lista como CSV o como libro." }
end

local text = require("base.labels").catalog {
    pdf = export("the file is a PDF", "Die Datei ist ein PDF.", "Le fichier est un PDF.", "El archivo es un PDF."),
    binary = export("the file has no text and no workbook", "Die Datei enthält weder Text noch eine Arbeitsmappe.",
        "Le fichier ne contient ni texte ni classeur.", "El archivo no contiene texto ni un libro."),
    markup = export("the file is XML, HTML or JSON", "Die Datei ist XML, HTML oder JSON.",
        "Le fichier est en XML, HTML ou JSON.", "El archivo es XML, HTML o JSON."),
    no_table = export("the archive has no table", "Das Archiv enthält keine Tabelle.",
        "L’archive ne contient aucun tableau.", "El archivo comprimido no contiene ninguna tabla."),
    empty = { "the file is empty\nexport the list again", "Die Datei ist leer.\nExportieren Sie die Liste erneut.",
        "Le fichier est vide.\nExportez à nouveau la liste.", "El archivo está vacío.\nExporte de nuevo la lista." },
    archive = { "the archive cannot be read: {problem}\nunpack it yourself",
        "Das Archiv ist beschädigt, verschachtelt oder durch ein Passwort geschützt.\nEntpacken Sie es selbst.",
        "L’archive est endommagée, imbriquée ou protégée par un mot de passe.\nDécompressez-la vous-même.",
        "El archivo comprimido está dañado, anidado o protegido con contraseña.\nDescomprímalo usted." },
    large_archive = { "the archive has more than 1,000 files or 32 MiB\nunpack it, and import its files one by one",
        "Das Archiv hat mehr als 1000 Dateien oder 32 MiB.\nEntpacken Sie es, und importieren Sie die Dateien einzeln.",
        "L’archive dépasse 1000 fichiers ou 32 Mio.\nDécompressez-la, puis importez ses fichiers un par un.",
        "El ZIP supera los 1000 archivos o 32 MiB.\nDescomprímalo e importe sus archivos uno a uno." },
    rows = { "the file has more than {count} rows\nexport it in parts",
        "Die Datei hat mehr als {count} Zeilen.\nExportieren Sie sie in Teilen.",
        "Le fichier a plus de {count} lignes.\nExportez-le en plusieurs parties.",
        "El archivo tiene más de {count} filas.\nExpórtelo por partes." },
    wide = { "line {line} has more than {count} cells or 256 KiB",
        "Zeile {line} hat mehr als {count} Zellen oder 256 KiB.",
        "La ligne {line} dépasse {count} cellules ou 256 Kio.",
        "La línea {line} supera las {count} celdas o 256 KiB." },
    quote = { 'line {line}: cell {cell} must end with a quote\nwrite "" for a quote inside it',
        'Zeile {line}: Zelle {cell} muss mit einem Anführungszeichen enden.\nSchreiben Sie "" für eines in der Zelle.',
        'Ligne {line} : la cellule {cell} doit finir par un guillemet.\nÉcrivez "" pour un guillemet à l’intérieur.',
        'Línea {line}: la celda {cell} debe terminar en comillas.\nEscriba "" para unas comillas dentro de ella.' },
    header = { "line {line} is empty, or too far down for a header",
        "Zeile {line} ist leer oder steht zu weit unten für die Überschriften.",
        "La ligne {line} est vide, ou trop basse pour les en-têtes.",
        "La línea {line} está vacía o demasiado abajo para los encabezados." },
    partial = { "{choice} needs the complete list, but the file has several lists\nsave all rows as one list",
        "{choice} braucht die ganze Liste, aber die Datei hat mehrere.\nSpeichern Sie alle Zeilen als eine Liste.",
        "{choice} exige la liste complète, mais le fichier en a plusieurs.\nRéunissez les lignes en une seule liste.",
        "{choice} necesita la lista completa, pero el archivo tiene varias.\nGuarde todas las filas en una lista." },
    other = { "{detail}",
        "Die Datei lässt sich so nicht lesen. Prüfen Sie Ihre Auswahl, oder exportieren Sie sie erneut.\n{detail}",
        "Le fichier est illisible ainsi. Vérifiez vos choix, ou exportez-le à nouveau.\n{detail}",
        "El archivo no se puede leer así. Revise sus opciones o expórtelo de nuevo.\n{detail}" },
}

local function error_of(code, lines)
    return { code = code, message = lines:match "^[^\n]*", hint = lines:match "\n(.*)" }
end

---@type table<table, table<string, string>>
local translations = setmetatable({}, { __mode = "k" })

--- Raises an error in English. It does not return.
---@param code string
---@param key string
---@param values? table
function M.raise(code, key, values)
    local texts = text(key, values)
    local problem = error_of(code, texts.en)
    translations[problem] = texts
    error(problem, 0)
end

--- Returns an error of the reader in a language. One without a translation keeps its English message as the hint.
---@param problem any
---@param language? string
---@return any
function M.translated(problem, language)
    if type(problem) ~= "table" or (language or "en") == "en" then return problem end
    local lines = (translations[problem] or text("other", { detail = problem.message }))[language]
    return lines and error_of(problem.code, lines) or problem
end

return M

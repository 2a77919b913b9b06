--- What the columns of lists are called, and what their cells say. Entries are separated by commas, the best first.
--- A heading that ends in `?` has other meanings too, so it counts only if the cells fit.
---
--- These lists only save questions. A column or a value that they lack makes the reader ask.
local texts = require "base.tables.texts"

local M = {}

M.YES = "yes, y, true, t, 1, x, ja, j, wahr, oui, vrai, si, sim, verdadero, tak, ano, igen, kyllä"
M.NO = "no, n, false, f, 0, none, nein, kein, falsch, non, faux, falso, não, nee, nej, nei, nie, ne, nem, ei"

--- The words that leave the meaning of a heading as it is, as in "Buyer's e-mail" or "Montant de l'opération".
M.NEUTRAL = [[the, of, is, s, in, de, des, du, d, l, la, le, del, da, do, di, der, van, en, your, customer, buyer,
    purchaser, billing, contact, attendee, guest, member, patron, primary, main, order, booking, transaction, ticket,
    invoice, address, kunde, käufer, client, acheteur, payeur, adhérent, mitglied, participant, cliente, comprador,
    commande, opération, operación, operação, operazione, operacji, transakcji, movimento, movimiento, account, current,
    gift, card, value]]

--- The words beside "status" in a heading that is about the row itself, unlike "Membership status" among bookings.
M.OWN_STATUS = [[current, final, text, name, code, order, booking, reservation, registration, ticket, seat,
    attendee, sale, purchase, item, line, payment, financial, transaction, refund, cancellation, approval, rsvp, event,
    bestell, buchung, zahlung, transaktion, umsatz, karte, storno, commande, billet, paiement, réservation, opération,
    pedido, entrada, pago, reserva, ordine, pagamento, bestelling, betaal, betaling]]

--- The `subject` of the status in a list of codes or gift cards.
M.CODE_NOUNS = "gift, card, voucher, coupon, discount, gutschein"

local IN_FORCE = "valid, active, enabled, aktiv, gültig, actif, activo, activa, válido, válida"

--- A column with one of these in its heading says by any entry that a row has ended, or by a "no" that it is unpaid.
M.ENDED_STEMS = { "refund", "cancel", "storn", "void", "erstatt", "rembours", "annul", "reembols", "anulad", "deleted",
    "revoked", "expired", "waitlist", "warteliste", "blocked", "disabled", "archiv", "suspend" }
M.VALID_HEADINGS = "paid, bezahlt, payé, pagado, betaald, approved, confirmed, " .. IN_FORCE

--- A column of "yes" and "no" under one of these headings is a status.
M.FLAGS = "cancelled, canceled, refunded, void, voided, storniert, annulé, enabled, active, aktiv"

--- These count only as the whole heading, unlike in "Address valid". "Paid" is missing because a free ticket may say
--- "no", and "Disabled" because it may describe the buyer.
M.WHOLE_FLAGS = IN_FORCE .. [[, deleted, revoked, expired, erstattet, annulée, remboursé, remboursée, cancelado,
    cancelada, anulado, anulada, reembolsado]]

--- With one of these words or endings, as in "Not cancelled" or "Refundable", a "yes" does not end a row.
M.NEGATIONS = "not, non, never, without, nicht, kein, keine, ohne, pas, sans, sin, can, may, allow, allowed, allows"
M.ABILITIES = { "able$", "ables$", "bar$" }

--- Words that say whom a column is about, as in "Payer's first name".
M.PEOPLE = [[customer, buyer, purchaser, billing, contact, attendee, guest, member, patron, kunde, käufer, client,
    acheteur, payeur, adhérent, mitglied, participant, cliente, comprador]]

--- Those of them that mean who has paid.
M.BUYERS = "buyer, purchaser, billing, käufer, acheteur, payeur, comprador"

--- With one of these words, a column has only a part of each code.
M.PARTS = "last, ending, suffix, prefix, masked, partial, letzte, derniers, últimos"

--- Words that make the name of a thing that of its number, as in "Order no".
M.NUMBERED = "no, nr, n, nº, num, number, nummer, numéro, número, id"

--- A column with one of these words has no code of a ticket, an order or a card, whatever its cells look like.
M.NOT_CODES = [[address, adresse, phone, mobile, telefon, zip, postal, postcode, iban, account, pin, password, customer,
    user, member, event, payment, transaction, discount, promo, tax, vat, type]]

--- A column of "yes" and "no" with one of these words is not a check-in.
M.CONSENTS = "newsletter, marketing, consent, optin, subscribed, terms, member, paid, printed, sent"

--- A column with mostly these cells describes people, whatever its heading is.
M.GENDERS = [[m, f, w, male, female, man, woman, männlich, weiblich, homme, femme, masculin, féminin, hombre, mujer,
    masculino, femenino, feminino, mr, mrs, ms, herr, frau, monsieur, madame]]

--- These statuses also say that a ticket has been scanned.
M.SCANNED = "checked in, used, scanned, admitted, attended, eingecheckt"

--- With one of these words, a price is that of all tickets in a row.
M.TOTALS = "total, paid, amount, gross, sum, gesamt, summe, betrag, montant, importe, importo, bedrag, totaal"

--- With one of these words, amounts may be hundredths.
M.CENTS = "cent, cents, ct, pence, minor, subunits, centimes, céntimos, centavos, centesimi, rappen, öre, øre"

--- Headings of things that can be counted. Such a column with small numbers may be a quantity.
M.COUNTED = [[ticket, tickets, seats, places, persons, people, guests, adults, children, pax, party, attendees, units,
    admissions, karten, personen, plätze, billets, personnes, entradas, personas, count, size]]

local CHARGES = [[fee, fees, tax, vat, net, netto, discount, refund, refunded, commission, gebühr, gebühren, mwst,
    steuer, rabatt, frais, tva, ht, iva, comisión, original, ursprünglicher, foreign, fremd, local, converted, due,
    outstanding, shipping, donation, promo, coupon, rate, limit, min, minimum, max, maximum]]
local BALANCES = [[balance, saldo, solde, kontostand, zůstatek, zostatok, egyenleg, sold, bakiye, likutis, остаток]]
local SALES = "order, purchase, booking, payment, paid, created, commande, achat, bestell, kaufdatum, compra, pedido"
local OTHER_DATES = [[birth, birthday, geburt, naissance, nacimiento, updated, modified, changed, last, printed, sent,
    refund, refunded, cancelled, cancellation, scan, scanned, check, checkin, due, export]]

--- `never` has words that give a heading another meaning. `guess` lets the contents alone decide. With `ranked`, the
--- best heading wins over other columns that fit. With `names`, the reading lists the values. One of the `telling`
--- words anywhere in a heading is enough if the cells fit. `parts` are the fields that say the same in pieces.
---@type table<string, table>
M.FIELDS = {
    event = { "text", names = true, headings = [[event, event id, event slug, performance id, event name, event title,
        performance, show, veranstaltung, vorstellung, événement, représentation, spectacle, evento, función,
        voorstelling]] },
    customer = { "text", headings = [[customer, customer id, customer number, customer no, patron id, client id,
        kundennummer, kundennr, numéro client, id cliente, klantnummer]] },
    order = { "code", watch = true,
        headings = [[order, order id, order number, order no, order code, order reference, order ref,
        booking id, booking number, booking reference, booking ref, référence commande, bestellnr, confirmation number,
        bestellnummer, bestellung, auftragsnummer, buchungsnummer, commande, numéro de commande, n° commande,
        n° de commande, pedido, número de pedido, localizador, bestelnummer]] },
    seats = { "text", parts = { "section", "row", "seat" },
        headings = "seats, seat labels, seat label, plätze, places, asientos, butacas" },
    section = { "text", headings = [[section, block, area, seating area, seat zone, seat location, bereich, secteur,
        sector, zona]] },
    row = { "text", headings = "row, seat row, reihe, rang, rangée, fila, rij" },
    seat = { "text", headings = "seat, seat number, seat no, platz, sitzplatz, place, siège, asiento, butaca, stoel" },
    ticket_type = { "text", names = true, headings = [[ticket type, ticket name, ticket class, ticket tier, price type,
        product, ticketart, kartenart, produkt, tarif, type de billet, tipo de entrada]] },
    quantity = { "count", watch = true, never = CHARGES .. ", available, remaining, left, scanned, checked, id, type",
        headings = [[quantity, qty, number of tickets, no of tickets, num tickets, ticket count, total tickets,
        tickets?, number of seats, anzahl, menge, stück, quantité, qté, nombre de billets, nombre de places, cantidad,
        quantità, quantidade, aantal, antal, antall, ilość, počet, darab, määrä]] },
    price = { "money", never = CHARGES .. ", unit, each, per, tickets, quantity, balance", headings = [[price,
        total paid, amount paid, price paid, paid?, total, total price, grand total, total amount, amount, gross, value,
        preis, gesamtpreis, gesamtbetrag, betrag, summe, prix, montant, total ttc, precio, importe, prezzo, importo,
        preço, valor, prijs, bedrag, pris, cena, ár, hinta]] },
    unit_price = { "money", headings = [[unit price, price each, price per ticket, einzelpreis, stückpreis,
        prix unitaire, precio unitario]] },
    currency = { "currency", guess = true, ranked = true, never = CHARGES, headings = [[currency, ccy, currency code,
        währung, waehrung, buchungswährung, devise, monn, monnaie, moneda, divisa, munt, měna účtu, měna, moeda, valuta,
        waluta, pénznem, devizanem, valuutta, valiuta, валюта]] },
    method = { "text", headings = [[method, payment method, payment type, payment provider, zahlungsart, zahlart,
        zahlungsmethode, moyen de paiement, mode de paiement, forma de pago, método de pago, betaalmethode]] },
    reference = { "text", headings = "reference, payment reference, payment id, referenz, référence, referencia" },
    booked_at = { "date", never = OTHER_DATES .. [[, event, show, performance, concert, start, end, visit, valid,
        veranstaltung, vorstellung, événement, spectacle, evento]], ranked = true, telling = SALES,
        headings = [[booked at, order date,
        booking date, purchase date, date of purchase, date purchased, purchased at, purchased, ordered at, sale date,
        sold at, sold?, booked?, registration date, registered at, created at, date created, created, bestelldatum,
        kaufdatum, buchungsdatum, date de commande, date d'achat, fecha de compra, fecha del pedido, besteldatum,
        payment date, paid at, invoice date, timestamp]] },
    status = { "choice", watch = true, never = [[address, home, billing, province, check, checkin, scan, delivery,
        shipping, fulfillment, fulfilment, marketing, marital, email, mail, print, newsletter, tax, date, versand]],
        headings = [[status, state?, zustand, bestellstatus, zahlungsstatus, statut, état, estado, stato, situação,
        stav, állapot, tila]],
        values = {
            { "valid", [[paid, valid, booked, confirmed, complete, completed, ok, sold, active, current, attending,
                not checked in, success, successful, succeeded, issued, approved, accepted, going,
                registered, free, free order, enabled, bezahlt, gültig, gebucht, bestätigt, aktiv, payé, payée, valide,
                validé, confirmé, actif, pagado, pagada, válido, válida, confirmado,
                confirmada, activo, activa, pagato, pago, aprovado, betaald, betald, betalt, active patron,
                ]] .. M.SCANNED },
            { "ended", [[refunded, fully refunded, cancelled, canceled, void, voided, expired, deleted, failed,
                declined, rejected, returned, chargeback, charged back, not attending, called off, lapsed, inactive,
                disabled, deactivated, ausgetreten, storniert, storno,
                erstattet, abgesagt, entfällt, abgelaufen, gekündigt, annulé, annulée,
                remboursé, remboursée, expiré, cancelado, cancelada, anulado, anulada, reembolsado, annullato,
                geannuleerd, former patron]] },
            { "unpaid", [[unpaid, not paid, awaiting payment, payment pending, pending payment, waitlist, waitlisted,
                waiting list, invited, pending approval, abandoned, unbezahlt, warteliste, impayé, non payé,
                liste d'attente, no pagado, lista de espera, não pago]] },
        } },
    barcode = { "code", watch = true, headings = [[barcode, barcode number, bar code, qr code, ticket code,
        ticket secret, secret, ticket number, ticket no, ticket id, strichcode, ticketcode, ticketnummer, code barre,
        code barres, numéro de billet, código de barras, nº ingresso]] },
    scanned = { "flag", watch = true, telling = "checkin, checkedin, scanned",
        headings = [[scanned, scanned at, checked in, checked in at, check in date, check in time,
        admitted, eingecheckt, scanné, composté, escaneado]] },
    name = { "text", headings = [[name, full name, nom complet, nombre completo, nome, naam, namn, navn, név, nimi,
        buyer, purchaser]] },
    first_name = { "text", headings = [[first name, given name, forename, first, vorname, prénom, nombre, voornaam,
        förnamn, fornavn, imię, jméno, keresztnév, etunimi]] },
    last_name = { "text", headings = [[last name, surname, family name, last, nachname, familienname, nom de famille,
        nom, apellidos, apellido, cognome, apelido, sobrenome, achternaam, efternamn, efternavn, etternavn, nazwisko,
        příjmení, vezetéknév, sukunimi]] },
    email = { "email", guess = true, ranked = true, never = "organizer, organiser, seller, staff, agent, sender",
        headings = [[email, email address, mail, email adresse, adresse email, courriel, correo, correo electrónico,
        emailadres, epost, sähköposti]] },
    phone = { "text", headings = [[phone, phone number, telephone, tel, mobile, mobile phone, mobile number, cell phone,
        telefon, telefonnummer, handy, portable, teléfono, móvil, telefone, telefoon]] },
    code = { "code", headings = [[code, codes, voucher code, coupon code, promo code, discount code, access code,
        gift card number, card number, certificate number, voucher, vouchers, coupon, coupons, gift card, gift cards,
        gutscheincode, gutscheinnummer, gutschein, gutscheine, code promo, bon, código, códigos, cupón, codice, kod,
        kode, koodi]] },
    pin = { "text", title = "PIN", headings = [[pin code, pin number, security code, scratch code, cvv, cvc, password,
        geheimzahl, sicherheitscode, code pin, code secret, código pin, código de seguridad]] },
    amount = { "money", ranked = true, never = CHARGES .. ", " .. BALANCES, headings = [[amount, betrag, montant,
        importe, bedrag, importo, umsatz, buchungsbetrag, transaction amount, transactiebedrag, belopp, kwota, částka,
        zaúčtovaná částka, value, valor, montante, összeg, beløb, beløp, määrä, summa, suma, upphæð, iznos, znesek,
        objem, tutar, сумма, сума, ποσό, 金额, 金額, gross, brutto, wert, valeur, initial value, initial balance]] },
    balance = { "money", never = "initial, original, opening, starting", headings = BALANCES .. [[, remaining,
        remaining balance, remaining value, running balance, guthaben, restguthaben, restwert, restbetrag]] },
    number = { "code", watch = true,
        headings = [[number, member number, membership number, member no, membership no, member id, member code,
        membership id, subscriber number, mitgliedsnummer, mitgliedsnr, abonummer, numéro d'adhérent, numéro de membre,
        número de socio, lidnummer]] },
    level = { "text", names = true, headings = [[level, membership level, membership type, membership, tier, plan,
        mitgliedschaft, mitgliedsart, beitragsgruppe, adhésion, formule, tipo de socio]] },
    starts = { "date", watch = true, years = true, never = OTHER_DATES,
        headings = [[starts, start, start date, starts at, valid from,
        from, since, joined, join date, date joined, beginn, gültig ab, von, eintritt, eintrittsdatum, mitglied seit,
        début, date de début, date d'adhésion, inicio, fecha de inicio, fecha de alta, desde,
        first day, erster tag, premier jour, primer día]] },
    ends = { "date", watch = true, never = OTHER_DATES, headings = [[ends, end, end date, ends at, expires, expires at,
        expires on, expiry, expiry date, expiration, expiration date, valid until, valid to, until, to, renewal date,
        renewal due, ende, gültig bis, bis, ablauf, ablaufdatum, austritt, austrittsdatum, fin, date de fin,
        date d'expiration, fecha de fin, caducidad, vencimiento, hasta, last day, letzter tag, dernier jour,
        último día]] },
    date = { "date", watch = true, guess = true, ranked = true, parts = { "time" },
        never = OTHER_DATES .. ", end, ende, fin, sale, " .. SALES,
        headings = [[date, dates, event date, start date, start, starts, day, datum, termin, tag, beginn, jour, fecha,
        data, dato, dátum, päivämäärä, дата]] },
    time_zone = { "text", is_zone = true, title = texts "zone_field",
        headings = "tz, event time zone, zeitzone, fuseau horaire, zona horaria" },
    time = { "clock", guess = true,
        never = OTHER_DATES .. ", end, ende, fin, doors, door, einlass, duration, dauer, durée, until, bis, " .. SALES,
        headings = "time, start time, start, starts, uhrzeit, zeit, beginn, heure, horaire, hora, ora, tijd, tid" },
}

--- A heading with one of these words describes a row, and does not decide about it.
M.ASIDES = [[type, typ, tipo, category, kategorie, level, plan, role, gender, geschlecht, name, title, description,
    note, comment, company, city, ciudad, ville, ort, country, location, venue, theater, theatre, hall, room,
    language, address, user, source, channel, method, gateway, phone, mobile, zip, postal, pin, age, year, rating,
    survey, duration, version, fee, fees, tax, vat, gebühr, gebühren, mwst, steuer, frais, tva, iva, birth, geburt,
    naissance, nacimiento, created, updated, modified, changed, login, timestamp, printed, sent, export]]

--- The headings of columns that are known not to matter.
M.HARMLESS = [[account, account name, category, mode, payee, id, no, nr, age, floor, table, zip, postcode, postal code,
    plz, house number, year, note, notes, comment, comments, remarks, description, title, country, city, gender,
    language, birthday, date of birth, birth date, dob, geburtsdatum, geburtstag, date de naissance,
    fecha de nacimiento, created, created at, updated, updated at, modified, last login, doors, einlass,
    duration, value date, valuta, wertstellung, date de valeur]]

return M

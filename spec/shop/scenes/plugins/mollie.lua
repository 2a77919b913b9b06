-- Specs: online_payments
buy_through_provider "mollie"

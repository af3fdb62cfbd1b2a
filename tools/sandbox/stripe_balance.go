package main

import (
	"math"
	"strings"
)

// Stripe keeps the fee of a payment that is refunded, and the fee of a dispute that is won.
const (
	stripeFeePercent = 3
	stripeDisputeFee = 1500
)

// balanceTransaction is one change of the balance at Stripe. Its amounts are in the currency of the balance.
type balanceTransaction struct {
	ID, Category        string
	SourceID, PaymentID string
	PayoutID            string // empty until it is paid out
	Amount, Fee         int64
	Currency            string
	ExchangeRate        float64 // 0: it was not converted
	At                  instant
}

// balanceTypes has the type of each reporting category.
var balanceTypes = map[string]string{"charge": "charge", "refund": "refund", "refund_failure": "refund_failure", "dispute": "adjustment",
	"dispute_reversal": "adjustment", "fee": "stripe_fee", "payout": "payout"}

func (s *sandbox) addToBalance(t *balanceTransaction) *balanceTransaction {
	t.ID, t.At = s.newID("txn_"), s.now()
	s.Balance = append(s.Balance, t)
	return t
}

// moveMoneyOf changes the balance by an amount in the payment's currency.
func (s *sandbox) moveMoneyOf(p *payment, category, sourceID string, amount int64) *balanceTransaction {
	t := &balanceTransaction{Category: category, SourceID: sourceID, PaymentID: p.ID, Amount: amount, Currency: p.Currency}
	if rate := s.faults.ExchangeRate; rate > 0 {
		t.Amount, t.Currency, t.ExchangeRate = int64(math.Round(float64(amount)*rate)), "usd", rate
	}
	return s.addToBalance(t)
}

func (s *sandbox) chargeAtStripe(p *payment) {
	p.Status, p.PaidAt = paid, s.now()
	t := s.moveMoneyOf(p, "charge", p.ChargeID, p.Amount)
	t.Fee = t.Amount * stripeFeePercent / 100
}

// payOut makes an automatic payout. The payout's own transaction is all that the sandbox keeps of it.
func (stripe) payOut(s *sandbox, missing int64) int64 {
	unpaid := without(s.Balance, func(t *balanceTransaction) bool { return t.PayoutID != "" })
	amount := -missing
	for _, t := range unpaid {
		amount += t.Amount - t.Fee
	}
	if amount <= 0 {
		return 0
	}
	own := s.addToBalance(&balanceTransaction{Category: "payout", SourceID: s.newID("po_"), Amount: -amount, Currency: unpaid[0].Currency})
	for _, t := range append(unpaid, own) {
		t.PayoutID = own.SourceID
	}
	return amount
}

func retrievePayout(s *sandbox, f *form, id string) func() answer {
	for _, t := range s.Balance {
		if t.Category == "payout" && t.SourceID == id {
			return func() answer { return answerOf(200, t.renderSource(nil, nil)) }
		}
	}
	f.refuse(noSuch(404, "payout", "id", id))
	return nil
}

func listBalance(s *sandbox, f *form, _ string) func() answer {
	payout, source, kind := f.Get("payout"), f.Get("source"), f.Get("type")
	render := func(t *balanceTransaction, e expansions) any { return t.render(s.byID[t.PaymentID], e) }
	return list(f, s.Balance, render, func(t *balanceTransaction) (string, instant, bool) {
		return t.ID, t.At, (payout == "" || payout == t.PayoutID) && (source == "" || source == t.SourceID) && (kind == "" || kind == balanceTypes[t.Category])
	})
}

func (t *balanceTransaction) render(p *payment, e expansions) any {
	rendered := object{"id": t.ID, "object": "balance_transaction", "amount": t.Amount, "fee": t.Fee, "net": t.Amount - t.Fee, "currency": t.Currency,
		"exchange_rate": nil, "created": t.At.seconds(), "available_on": t.At.seconds(), "status": "available", "balance_type": "payments",
		"description": nil, "type": balanceTypes[t.Category], "reporting_category": t.Category,
		"source": e.link("source", t.SourceID, p, t.renderSource)}
	if t.ExchangeRate > 0 {
		rendered["exchange_rate"] = t.ExchangeRate
	}
	return rendered
}

func (t *balanceTransaction) renderSource(p *payment, e expansions) any {
	if t.Category == "payout" {
		return object{"id": t.SourceID, "object": "payout", "amount": -t.Amount, "currency": t.Currency, "automatic": true, "created": t.At.seconds(),
			"arrival_date": t.At.seconds(), "balance_transaction": t.ID, "livemode": false, "reconciliation_status": "completed", "status": "paid"}
	}
	if strings.HasPrefix(t.Category, "dispute") {
		return disputeOf(p, e)
	}
	for _, r := range p.refunds {
		if r.ID == t.SourceID {
			return r.render(p, e)
		}
	}
	return chargeOf(p, e)
}

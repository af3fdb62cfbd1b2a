package main

import (
	"errors"
	"strings"
	"time"
)

const timeForEvidence = 7 * 24 * time.Hour

// dispute is a cardholder's complaint to the bank about the whole amount of a payment, even if a part was refunded.
type dispute struct {
	ID, Status string
	CreatedAt  instant
	Movements  []*balanceTransaction // the withdrawal, and its reversal
}

// nextDisputeStatuses has the steps that the bank can take. A status that begins with "warning_" is that of an inquiry.
var nextDisputeStatuses = map[string][]string{
	"":                       {"warning_needs_response", "needs_response"},
	"warning_needs_response": {"warning_closed", "needs_response"},
	"needs_response":         {"under_review", "won", "lost"},
	"under_review":           {"won", "lost"},
}

// disputed is the amount that the bank has taken back.
func (p *payment) disputed() int64 {
	if contains([]string{"needs_response", "under_review", "lost"}, p.Dispute.Status) {
		return p.Amount
	}
	return 0
}

func (s *sandbox) advanceDispute(p *payment, status string) error {
	if next := nextDisputeStatuses[p.Dispute.Status]; len(next) == 0 {
		return errors.New("this payment's dispute is closed")
	} else if !contains(next, status) {
		return errors.New("status must be one of " + strings.Join(next, ", "))
	}
	event := "charge.dispute.updated"
	if p.Dispute.ID == "" {
		event, p.Dispute = "charge.dispute.created", dispute{ID: s.newID("du_"), CreatedAt: s.now()}
		s.index(p)
	} else if nextDisputeStatuses[status] == nil {
		event = "charge.dispute.closed"
	}
	p.Dispute.Status = status
	switch status {
	case "needs_response":
		withdrawal := s.moveMoneyOf(p, "dispute", p.Dispute.ID, -p.Amount)
		withdrawal.Fee, p.Dispute.Movements = stripeDisputeFee, []*balanceTransaction{withdrawal}
		s.emitStripe("charge.dispute.funds_withdrawn", p, disputeOf)
	case "won":
		p.Dispute.Movements = append(p.Dispute.Movements, s.moveMoneyOf(p, "dispute_reversal", p.Dispute.ID, p.Amount))
		s.emitStripe("charge.dispute.funds_reinstated", p, disputeOf)
	}
	s.emitStripe(event, p, disputeOf)
	return nil
}

func listDisputes(s *sandbox, f *form, _ string) func() answer {
	payments := s.Payments
	if p := s.paymentNamedIn(f); p != nil {
		payments = []*payment{p}
	}
	return list(f, oldestFirst(payments, func(p *payment) instant { return p.Dispute.CreatedAt }), disputeOf,
		func(p *payment) (string, instant, bool) { return p.Dispute.ID, p.Dispute.CreatedAt, true })
}

func disputeOf(p *payment, e expansions) any {
	d, movements := p.Dispute, []any{}
	for _, t := range d.Movements {
		movements = append(movements, t.render(p, nil))
	}
	return object{"id": d.ID, "object": "dispute", "amount": p.Amount, "currency": p.Currency, "created": d.CreatedAt.seconds(),
		"charge": e.link("charge", p.ChargeID, p, chargeOf), "payment_intent": e.link("payment_intent", p.IntentID, p, intentOf),
		"evidence_details": object{"due_by": d.CreatedAt.plus(timeForEvidence).seconds()}, "is_charge_refundable": p.disputed() == 0,
		"balance_transactions": movements, "livemode": false, "metadata": metadata{}, "reason": "fraudulent", "status": d.Status}
}

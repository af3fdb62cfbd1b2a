package main

import "time"

// status is a payment's state, independent of the provider.
type status string

const (
	open       status = "open"       // waits for the customer
	authorized status = "authorized" // Toss: the customer has approved, and the shop has not confirmed
	processing status = "processing" // its outcome comes later
	paid       status = "paid"
	declined   status = "declined"
	expired    status = "expired"
)

// payment is a Checkout Session with its payment intent and charge, or a payment at Toss.
type payment struct {
	ID, Provider, Reference, Description string
	Amount                               int64 // in the provider's smallest unit
	Currency                             string
	Status                               status
	URL, SuccessURL, CancelURL           string
	CreatedAt, ExpiresAt                 instant
	TriedAt, PaidAt                      instant // times of the customer's first attempt and of the charge

	// Stripe only. Both IDs are assigned at the first attempt.
	IntentID, ChargeID       string
	IsLive                   bool
	Metadata, IntentMetadata metadata
	Dispute                  dispute // without an ID: there is none

	// Toss only.
	Outcome            string // the customer's choice, which takes effect at the confirmation
	LastTransactionKey string
	TaxFree            int64

	refunds []*refund
}

type refund struct {
	ID, PaymentID, Reason string
	Amount, TaxFree       int64
	CreatedAt             instant
	HasFailed             bool
	Metadata              metadata
}

func (p *payment) charged() int64 {
	if p.Status == paid {
		return p.Amount
	}
	return 0
}

func (p *payment) refunded() (sum int64) {
	for _, r := range p.refunds {
		if !r.HasFailed {
			sum += r.Amount
		}
	}
	return sum
}

// net is what the shop keeps, before fees.
func (p *payment) net() int64 { return p.charged() - p.refunded() - p.disputed() }

func (s *sandbox) index(p *payment) {
	s.byID[p.ID] = p
	if p.Dispute.ID != "" {
		s.byID[p.Dispute.ID] = p
	}
	if p.IntentID != "" {
		s.byID[p.IntentID], s.byID[p.ChargeID] = p, p
	}
	if known := s.byOrderID[p.Reference]; p.Provider == "toss" && (known == nil || known.Status != paid) {
		s.byOrderID[p.Reference] = p
	}
}

// openPayment assigns the payment a page, and stores it.
func (s *sandbox) openPayment(p *payment, host string) {
	p.Status, p.CreatedAt, p.URL = open, s.now(), "http://"+host+"/pay/"+p.ID
	s.Payments = append(s.Payments, p)
	s.index(p)
	s.schedule(&task{Kind: expire, At: p.ExpiresAt, ID: p.ID})
	if s.faults.AutoPay {
		s.schedule(&task{Kind: autoPay, At: s.later(), ID: p.ID})
	}
}

func (s *sandbox) addRefund(p *payment, r *refund) {
	r.PaymentID, r.CreatedAt = p.ID, s.now()
	p.refunds = append(p.refunds, r)
	s.Refunds = append(s.Refunds, r)
}

func (s *sandbox) later() instant {
	return s.now().plus(time.Duration(s.faults.LateMs) * time.Millisecond)
}

// paymentProvider has the payment operations of the page, the tasks and the control API. Each method also sends the provider's webhooks.
type paymentProvider interface {
	// act applies the customer's choice to an open payment. It returns the redirect URL, or "" to stay on the page.
	act(s *sandbox, p *payment, outcome string) string
	// finish ends a payment that is processing.
	finish(s *sandbox, p *payment, result status)
	expire(s *sandbox, p *payment)
	// refund makes a refund whose amount was checked.
	refund(s *sandbox, p *payment, r *refund)
	// payOut sends the balance to the shop's bank, less `missing`. It returns the amount sent.
	payOut(s *sandbox, missing int64) int64
}

var paymentProviders = map[string]paymentProvider{"stripe": stripe{}, "toss": toss{}}

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
)

type counts struct {
	Requests      int            `json:"requests"`
	InFlight      int            `json:"inFlight"`
	Replays       int            `json:"replays"`
	ForgottenKeys int            `json:"forgottenKeys"` // requests that ran again because their key had expired
	Injected      map[string]int `json:"injected"`      // by fault
	Webhooks      struct {
		Delivered int `json:"delivered"`
		Retried   int `json:"retried"`
		GivenUp   int `json:"givenUp"`
	} `json:"webhooks"`
}

type health struct {
	counts
	Payments  int    `json:"payments"`
	Pending   int    `json:"pending"` // webhooks, late outcomes and unfinished work
	Orphaned  bool   `json:"orphaned"`
	StateFile string `json:"stateFile,omitempty"`
}

type sums struct {
	Charges  int   `json:"charges"`
	Charged  int64 `json:"charged"`
	Refunded int64 `json:"refunded"`
	Net      int64 `json:"net"`
}

func (total sums) with(p *payment) sums {
	return sums{total.Charges + 1, total.Charged + p.charged(), total.Refunded + p.refunded(), total.Net + p.net()}
}

type controlRequest struct {
	id, host string
	query    url.Values
	body     []byte
}

// read parses JSON regardless of the content type, so that `curl -d` is enough.
func (r controlRequest) read(into any) error {
	decoder := json.NewDecoder(bytes.NewReader(r.body))
	decoder.DisallowUnknownFields()
	return decoder.Decode(into)
}

var errNotFound = errors.New("not found: tools/sandbox/README.md lists the routes, and GET /sandbox/payments the IDs")

var controlRoutes = map[string]func(*sandbox, controlRequest) (any, error){
	"GET health":              (*sandbox).getHealth,
	"GET ledger":              (*sandbox).getLedger,
	"GET payments":            (*sandbox).getPayments,
	"POST payments":           (*sandbox).postPayment,
	"PATCH payments/*":        (*sandbox).patchPayment,
	"DELETE payments/*":       (*sandbox).deletePayment,
	"POST refunds/*/fail":     (*sandbox).postRefundFailure,
	"POST payments/*/refund":  (*sandbox).postDashboardRefund,
	"POST payments/*/dispute": (*sandbox).postDispute,
	"POST fees":               (*sandbox).postFee,
	"POST payouts":            (*sandbox).postPayout,
	"PUT faults":              (*sandbox).putFaults,
	"POST webhooks":           (*sandbox).postWebhooks,
	"POST clock":              (*sandbox).postClock,
	"GET faults":              func(s *sandbox, _ controlRequest) (any, error) { return s.faults, nil },
	"GET messages":            func(s *sandbox, _ controlRequest) (any, error) { return append([]*message{}, s.Messages...), nil },
	"GET requests": func(s *sandbox, _ controlRequest) (any, error) {
		return append([]recordedRequest{}, s.recorded...), nil
	},
	"POST settle": func(s *sandbox, _ controlRequest) (any, error) { s.settle(); return object{}, nil },
	"POST stop":   func(s *sandbox, _ controlRequest) (any, error) { s.stop(); return object{}, nil },
}

func (s *sandbox) serveControl(w http.ResponseWriter, r *http.Request, path string) {
	body, _ := io.ReadAll(r.Body)
	result, err := any(nil), errNotFound
	s.Lock()
	for pattern, serve := range controlRoutes {
		if id, ok := match(r.Method+" "+path, pattern); ok {
			result, err = serve(s, controlRequest{id, r.Host, r.URL.Query(), body})
			s.isDirty = s.isDirty || r.Method != http.MethodGet
		}
	}
	a := answerOf(http.StatusOK, result)
	s.Unlock()
	if err == errNotFound {
		a = answerOf(http.StatusNotFound, object{"error": err.Error()})
	} else if err != nil {
		a = answerOf(http.StatusBadRequest, object{"error": err.Error()})
	}
	a.Body = append(a.Body, '\n')
	write(w, a, len(a.Body))
}

func (s *sandbox) getHealth(controlRequest) (any, error) {
	return health{s.counts, len(s.Payments), len(s.Pending) + len(s.Sending), s.isOrphaned(), s.stateFile}, nil
}

func (s *sandbox) getLedger(r controlRequest) (any, error) {
	var total sums
	references, isTotalOnly := map[string]sums{}, r.query.Has("totals")
	for _, p := range s.Payments {
		if p.Status == paid {
			if total = total.with(p); !isTotalOnly {
				references[p.Reference] = references[p.Reference].with(p)
			}
		}
	}
	if isTotalOnly {
		return total, nil
	}
	return struct {
		sums
		References map[string]sums `json:"references"`
	}{total, references}, nil
}

func describe(p *payment) object {
	refunds := []object{}
	for _, r := range p.refunds {
		status := "succeeded"
		if r.HasFailed {
			status = "failed"
		}
		refunds = append(refunds, object{"id": r.ID, "amount": r.Amount, "status": status})
	}
	return object{"id": p.ID, "provider": p.Provider, "reference": p.Reference, "amount": p.Amount, "currency": p.Currency, "status": p.Status,
		"url": p.URL, "charged": p.charged(), "refunded": p.refunded(), "refunds": refunds}
}

func (s *sandbox) getPayments(r controlRequest) (any, error) {
	found, reference := []object{}, r.query.Get("reference")
	for _, p := range s.Payments {
		if reference == "" || p.Reference == reference {
			found = append(found, describe(p))
		}
	}
	return found, nil
}

// silently makes a change that no webhook reports, so that only a reconciliation can find it.
func (s *sandbox) silently(change func()) {
	kept := s.endpoints
	s.endpoints = endpoints{}
	change()
	s.endpoints = kept
}

func (s *sandbox) postPayment(r controlRequest) (any, error) {
	given := struct {
		Provider, Reference, Currency string
		Amount                        int64
		Metadata                      metadata
	}{Currency: "krw"}
	if err := r.read(&given); err != nil {
		return nil, err
	}
	provider := paymentProviders[given.Provider]
	if provider == nil || given.Amount < 1 {
		return nil, errors.New(`provider must be "stripe" or "toss", and amount must be positive`)
	}
	p := &payment{ID: s.newID(map[string]string{"stripe": "cs_test_", "toss": "tsbx"}[given.Provider]), Provider: given.Provider, Reference: given.Reference,
		Amount: given.Amount, Currency: given.Currency, ExpiresAt: s.now().plus(tossWindowTime), Metadata: given.Metadata, IntentMetadata: given.Metadata}
	s.silently(func() {
		s.openPayment(p, r.host)
		if provider.act(s, p, "pay"); p.Status == authorized {
			provider.finish(s, p, paid)
		}
	})
	return describe(p), nil
}

func (s *sandbox) patchPayment(r controlRequest) (any, error) {
	p := s.byID[r.id]
	if p == nil {
		return nil, errNotFound
	}
	given := struct {
		Amount int64
		Status status
	}{Amount: p.Amount}
	if err := r.read(&given); err != nil {
		return nil, err
	}
	if given.Amount < 1 || given.Status != "" && (given.Status != expired || p.Status != open && p.Status != authorized) {
		return nil, errors.New(`amount must be positive, and status can only become "expired", while the payment waits`)
	}
	for _, t := range s.Balance {
		if t.PaymentID == p.ID && t.Category == "charge" {
			t.Amount = t.Amount * given.Amount / p.Amount
		}
	}
	if p.Amount = given.Amount; given.Status == expired {
		paymentProviders[p.Provider].expire(s, p)
	}
	return describe(p), nil
}

func without[T any](items []T, isRemoved func(T) bool) (kept []T) {
	for _, item := range items {
		if !isRemoved(item) {
			kept = append(kept, item)
		}
	}
	return kept
}

func (s *sandbox) deletePayment(r controlRequest) (any, error) {
	p := s.byID[r.id]
	if p == nil {
		return nil, errNotFound
	}
	s.Payments = without(s.Payments, func(other *payment) bool { return other == p })
	s.Refunds = without(s.Refunds, func(r *refund) bool { return r.PaymentID == p.ID })
	s.Balance = without(s.Balance, func(t *balanceTransaction) bool { return t.PaymentID == p.ID })
	s.Transactions = without(s.Transactions, func(t *transaction) bool { return t.PaymentID == p.ID })
	s.byID, s.byOrderID = map[string]*payment{}, map[string]*payment{}
	for _, other := range s.Payments {
		s.index(other)
	}
	return describe(p), nil
}

func (s *sandbox) postRefundFailure(r controlRequest) (any, error) {
	if !s.failStripeRefund(r.id) {
		return nil, errNotFound
	}
	return object{}, nil
}

func (s *sandbox) putFaults(r controlRequest) (any, error) {
	given := noFaults
	if err := r.read(&given); err != nil {
		return nil, err
	}
	if err := given.check(); err != nil {
		return nil, err
	}
	s.faults = given
	return given, nil
}

func (s *sandbox) postWebhooks(r controlRequest) (any, error) {
	var given endpoints
	if err := r.read(&given); err != nil {
		return nil, err
	}
	s.endpoints = given
	return given, nil
}

func (s *sandbox) postClock(r controlRequest) (any, error) {
	var given struct{ ByMs int64 }
	if err := r.read(&given); err != nil {
		return nil, err
	}
	s.ClockOffsetMs += given.ByMs
	s.runDueTasks()
	s.wakeTasks()
	return object{"offsetMs": s.ClockOffsetMs}, nil
}

package main

// The routes of the control API that move money without the shop's system: the provider's dashboard, the customer's bank, and the provider.

import (
	"errors"
	"fmt"
)

func (s *sandbox) postDashboardRefund(r controlRequest) (any, error) {
	p := s.byID[r.id]
	if p == nil {
		return nil, errNotFound
	}
	given := struct{ Amount int64 }{p.net()}
	if err := r.read(&given); err != nil {
		return nil, err
	}
	if given.Amount < 1 || given.Amount > p.net() {
		return nil, fmt.Errorf("amount must be positive, and at most what is left of the payment: %d", p.net())
	}
	paymentProviders[p.Provider].refund(s, p, &refund{Amount: given.Amount, Reason: "requested_by_customer"})
	return describe(p), nil
}

func (s *sandbox) postDispute(r controlRequest) (any, error) {
	p := s.byID[r.id]
	if p == nil {
		return nil, errNotFound
	}
	given := struct{ Status string }{"needs_response"}
	if err := r.read(&given); err != nil {
		return nil, err
	}
	if p.Provider != "stripe" || p.Status != paid {
		return nil, errors.New("only a paid payment at Stripe can be disputed")
	}
	if err := s.advanceDispute(p, given.Status); err != nil {
		return nil, err
	}
	return disputeOf(p, nil), nil
}

func (s *sandbox) postFee(r controlRequest) (any, error) {
	given := struct {
		Amount   int64
		Currency string
	}{Currency: "krw"}
	if err := r.read(&given); err != nil {
		return nil, err
	}
	if given.Amount < 1 {
		return nil, errors.New("amount must be positive")
	}
	return s.addToBalance(&balanceTransaction{Category: "fee", Amount: -given.Amount, Currency: given.Currency}).render(nil, nil), nil
}

func (s *sandbox) postPayout(r controlRequest) (any, error) {
	var given struct {
		Provider string
		Missing  int64
	}
	if err := r.read(&given); err != nil {
		return nil, err
	}
	provider := paymentProviders[given.Provider]
	if provider == nil || given.Missing < 0 {
		return nil, errors.New(`provider must be "stripe" or "toss", and missing must not be negative`)
	}
	return object{"amount": provider.payOut(s, given.Missing)}, nil
}

package main

import (
	"fmt"
	"net/http"
	"strings"
	"time"
)

const (
	stripeKey           = "sk_test_sandbox"
	stripeLiveKey       = "sk_live_sandbox" // for the same account
	stripeWebhookSecret = "whsec_sandbox"
	stripeVersion       = "2026-12-16.endive"
	stripeAmountMax     = 99_999_999
)

// stripe is hosted Checkout for one-time payments, refunds, disputes and the balance, as Stripe's API reference describes them.
type stripe struct{}

func (stripe) isAuthorized(r *http.Request) bool {
	user, _, _ := r.BasicAuth()
	return user == stripeKey || contains([]string{"Bearer " + stripeKey, "Bearer " + stripeLiveKey}, r.Header.Get("Authorization"))
}

func (stripe) keyRules() keyRules {
	return keyRules{header: "Idempotency-Key", lengthMax: 255, lifetime: 24 * time.Hour}
}

func (stripe) completesLater(*request) bool { return true }

func stripeError(status int, kind, code, param, message string) answer {
	fields := object{"type": kind, "message": message}
	if code != "" {
		fields["code"] = code
	}
	if param != "" {
		fields["param"] = param
	}
	return answerOf(status, object{"error": fields})
}

func invalidRequest(code, param, format string, arguments ...any) answer {
	return stripeError(400, "invalid_request_error", code, param, fmt.Sprintf(format, arguments...))
}

func noSuch(status int, what, param, id string) answer {
	return stripeError(status, "invalid_request_error", "resource_missing", param, fmt.Sprintf("No such %s: '%s'", what, id))
}

func (stripe) errorFor(t trouble) answer {
	switch t {
	case wrongKey:
		return stripeError(401, "invalid_request_error", "", "", "Invalid API Key provided. The sandbox takes only its own key.")
	case keyTooLong:
		return invalidRequest("", "", "An idempotency key has at most 255 characters.")
	case keyInUse:
		return stripeError(409, "invalid_request_error", "idempotency_key_in_use", "", "Another request with this idempotency key is in progress.")
	case keyReused:
		return stripeError(400, "idempotency_error", "", "", "This idempotency key was first used with other parameters.")
	case rateLimited:
		return stripeError(429, "invalid_request_error", "rate_limit", "", "Too many requests.")
	case unavailable:
		return stripeError(503, "api_error", "", "", "The service is unavailable.")
	}
	return stripeError(500, "api_error", "", "", "An unknown error occurred.")
}

const listParameters = "limit starting_after ending_before created created[gt] created[gte] created[lt] created[lte] "

// A route's function reports invalid parameters to the form. Its work is then not used.
var stripeRoutes = []struct {
	pattern    string
	parameters map[string]bool
	plan       func(s *sandbox, f *form, id string) func() answer
}{
	{"POST /v1/checkout/sessions", setOf(`mode ui_mode success_url cancel_url client_reference_id expires_at locale submit_type customer_email
		managed_payments[enabled] payment_method_types[]
		allowed_payment_method_types[] metadata[*] payment_intent_data[metadata][*] payment_intent_data[description] adaptive_pricing[enabled]
		line_items[][quantity] line_items[][price_data][currency] line_items[][price_data][unit_amount]
		line_items[][price_data][product_data][name] line_items[][price_data][product_data][description]`), createSession},
	{"GET /v1/checkout/sessions", setOf(listParameters + "status payment_intent"), listSessions},
	{"GET /v1/checkout/sessions/*", nil, retrieve("checkout.session", "cs_", sessionOf)},
	{"POST /v1/checkout/sessions/*/expire", nil, expireSession},
	{"GET /v1/payment_intents", setOf(listParameters), listTried(func(p *payment) string { return p.IntentID }, intentOf)},
	{"GET /v1/payment_intents/*", nil, retrieve("payment_intent", "pi_", intentOf)},
	{"GET /v1/charges", setOf(listParameters + "payment_intent"), listTried(func(p *payment) string { return p.ChargeID }, chargeOf)},
	{"GET /v1/charges/*", nil, retrieve("charge", "ch_", chargeOf)},
	{"POST /v1/refunds", setOf("payment_intent charge amount reason metadata[*]"), createRefund},
	{"GET /v1/refunds", setOf(listParameters + "payment_intent charge"), listRefunds},
	{"GET /v1/refunds/*", nil, retrieveRefund},
	{"GET /v1/disputes", setOf(listParameters + "payment_intent charge"), listDisputes},
	{"GET /v1/disputes/*", nil, retrieve("dispute", "du_", disputeOf)},
	{"GET /v1/balance_transactions", setOf(listParameters + "payout source type"), listBalance},
	{"GET /v1/payouts/*", nil, retrievePayout},
}

func (stripe) plan(s *sandbox, r *request) (func() answer, answer) {
	route := r.route()
	for _, known := range stripeRoutes {
		if id, ok := match(route, known.pattern); ok {
			f := parseForm(r, known.parameters)
			if work := known.plan(s, f, id); f.refusal.Status == 0 {
				return work, answer{}
			}
			return nil, f.refusal
		}
	}
	return nil, stripeError(404, "invalid_request_error", "", "", "Unrecognized request URL ("+route+"). The sandbox has only a part of the API.")
}

func createSession(s *sandbox, f *form, _ string) func() answer {
	p := &payment{Provider: "stripe", Reference: f.text("client_reference_id", 200), SuccessURL: f.url("success_url"), CancelURL: f.url("cancel_url"),
		Metadata: f.metadata("metadata"), IntentMetadata: f.metadata("payment_intent_data[metadata]"), IsLive: f.isLive}
	f.require("mode", "success_url")
	f.oneOf("mode", "payment")
	f.oneOf("ui_mode", "hosted_page")
	for i := 0; i == 0 || f.Has(fmt.Sprintf("line_items[%d][quantity]", i)); i++ {
		item := fmt.Sprintf("line_items[%d]", i)
		quantity, currency, amount, name := item+"[quantity]", item+"[price_data][currency]", item+"[price_data][unit_amount]", item+"[price_data][product_data][name]"
		f.require(quantity, currency, amount, name)
		p.Amount += f.integer(quantity, 1, 1, 999_999) * f.integer(amount, 0, 0, 999_999_999_999)
		if i == 0 {
			p.Currency, p.Description = strings.ToLower(f.Get(currency)), f.text(name, 5000)
		}
		if len(p.Currency) != 3 || !strings.EqualFold(p.Currency, f.Get(currency)) {
			f.refuse(invalidRequest("", currency, "Invalid currency: %s", f.Get(currency)))
		}
		if p.Amount > stripeAmountMax {
			f.refuse(invalidRequest("amount_too_large", "", "The total amount must be at most %d.", stripeAmountMax))
		}
	}
	// Stripe's minimum follows exchange rates and the payment method. These are the lowest that it documents.
	if p.Amount < 50 || p.Currency == "krw" && p.Amount < 100 {
		f.refuse(invalidRequest("amount_too_small", "", "The total amount is below the minimum."))
	}
	if f.oneOf("managed_payments[enabled]", "true", "false") != "false" && !s.faults.OldAccount {
		f.refuse(invalidRequest("", "line_items[0]", "Managed Payments is enabled by default, and needs a tax code. Pass managed_payments[enabled]=false."))
	}
	if code := s.faults.RefuseSessions; code != "" {
		f.refuse(invalidRequest(code, "", sessionRefused))
	}
	now := s.now()
	latest := now.plus(24 * time.Hour).seconds()
	p.ExpiresAt = instant(1000 * f.integer("expires_at", latest, now.plus(30*time.Minute).seconds(), latest))
	return func() answer {
		p.ID = s.newID("cs_test_")
		s.openPayment(p, f.host)
		return answerOf(200, sessionOf(p, f.expand))
	}
}

// stripePayment finds a payment by the ID of its session ("cs_"), payment intent ("pi_"), charge ("ch_") or dispute ("du_").
func (s *sandbox) stripePayment(prefix, id string) *payment {
	if strings.HasPrefix(id, prefix) {
		return s.byID[id]
	}
	return nil
}

func retrieve(what, prefix string, render func(*payment, expansions) any) func(*sandbox, *form, string) func() answer {
	return func(s *sandbox, f *form, id string) func() answer {
		p := s.stripePayment(prefix, id)
		if p == nil {
			f.refuse(noSuch(404, what, "id", id))
		}
		return func() answer { return answerOf(200, render(p, f.expand)) }
	}
}

func expireSession(s *sandbox, f *form, id string) func() answer {
	p := s.stripePayment("cs_", id)
	if p == nil {
		f.refuse(noSuch(404, "checkout.session", "id", id))
	}
	return func() answer {
		if p.Status != open {
			return invalidRequest("", "", `Only Checkout Sessions with a status in ["open"] can be expired. This Checkout Session has a status of "%s".`,
				sessionStatus(p))
		}
		stripe{}.expire(s, p)
		return answerOf(200, sessionOf(p, f.expand))
	}
}

func listSessions(s *sandbox, f *form, _ string) func() answer {
	status, intent := f.oneOf("status", "open", "complete", "expired"), f.Get("payment_intent")
	return list(f, s.Payments, sessionOf, func(p *payment) (string, instant, bool) {
		return p.ID, p.CreatedAt, p.Provider == "stripe" && (status == "" || status == sessionStatus(p)) && (intent == "" || intent == p.IntentID)
	})
}

func listTried(idOf func(*payment) string, render func(*payment, expansions) any) func(*sandbox, *form, string) func() answer {
	return func(s *sandbox, f *form, _ string) func() answer {
		intent := f.Get("payment_intent")
		return list(f, oldestFirst(s.Payments, func(p *payment) instant { return p.TriedAt }), render, func(p *payment) (string, instant, bool) {
			return idOf(p), p.TriedAt, intent == "" || intent == p.IntentID
		})
	}
}

// paymentNamedIn gives nil if the form names neither a payment intent nor a charge.
func (s *sandbox) paymentNamedIn(f *form) *payment {
	for param, prefix := range map[string]string{"payment_intent": "pi_", "charge": "ch_"} {
		if f.Has(param) {
			p := s.stripePayment(prefix, f.Get(param))
			if p == nil {
				f.refuse(noSuch(400, param, param, f.Get(param)))
			}
			return p
		}
	}
	return nil
}

func createRefund(s *sandbox, f *form, _ string) func() answer {
	r := &refund{Amount: f.integer("amount", 0, 1, stripeAmountMax), Metadata: f.metadata("metadata"),
		Reason: f.oneOf("reason", "duplicate", "fraudulent", "requested_by_customer")}
	p := s.paymentNamedIn(f)
	if p == nil {
		f.refuse(invalidRequest("", "", "One of payment_intent and charge is required."))
	}
	return func() answer {
		left := p.charged() - p.refunded()
		switch {
		case p.Status != paid:
			return invalidRequest("", "", "This PaymentIntent (%s) does not have a successful charge to refund.", p.IntentID)
		case p.disputed() > 0:
			return invalidRequest("charge_disputed", "", "Charge %s has been charged back; cannot issue a refund.", p.ChargeID)
		case left <= 0:
			return invalidRequest("charge_already_refunded", "", "Charge %s has already been refunded.", p.ChargeID)
		case r.Amount > left:
			return invalidRequest("amount_too_large", "amount", "Refund amount (%d) is greater than unrefunded amount on charge (%d)", r.Amount, left)
		case r.Amount == 0:
			r.Amount = left
		}
		stripe{}.refund(s, p, r)
		if s.strikes("failRefunds", s.faults.FailRefunds) {
			s.schedule(&task{Kind: failRefund, At: s.later(), ID: r.ID})
		}
		return answerOf(200, r.render(p, f.expand))
	}
}

func (stripe) refund(s *sandbox, p *payment, r *refund) {
	r.ID = s.newID("re_")
	s.addRefund(p, r)
	s.moveMoneyOf(p, "refund", r.ID, -r.Amount)
	s.emitStripe("refund.created", p, r.render)
	s.emitStripe("charge.refunded", p, chargeOf)
}

func (s *sandbox) stripeRefund(id string) *refund {
	for _, r := range s.Refunds {
		if r.ID == id && strings.HasPrefix(id, "re_") {
			return r
		}
	}
	return nil
}

func retrieveRefund(s *sandbox, f *form, id string) func() answer {
	r := s.stripeRefund(id)
	if r == nil {
		f.refuse(noSuch(404, "refund", "id", id))
	}
	return func() answer { return answerOf(200, r.render(s.byID[r.PaymentID], f.expand)) }
}

func listRefunds(s *sandbox, f *form, _ string) func() answer {
	refunds := s.Refunds
	if p := s.paymentNamedIn(f); p != nil {
		refunds = p.refunds
	}
	return list(f, refunds, func(r *refund, e expansions) any { return r.render(s.byID[r.PaymentID], e) },
		func(r *refund) (string, instant, bool) { return r.ID, r.CreatedAt, strings.HasPrefix(r.ID, "re_") })
}

func (s *sandbox) failStripeRefund(id string) (exists bool) {
	r := s.stripeRefund(id)
	if r != nil && !r.HasFailed {
		r.HasFailed = true
		s.moveMoneyOf(s.byID[r.PaymentID], "refund_failure", r.ID, r.Amount)
		s.emitStripe("refund.updated", s.byID[r.PaymentID], r.render)
		s.emitStripe("refund.failed", s.byID[r.PaymentID], r.render)
	}
	return r != nil
}

func (stripe) act(s *sandbox, p *payment, outcome string) string {
	if outcome == "back" {
		return p.CancelURL
	}
	if p.IntentID == "" {
		p.IntentID, p.ChargeID, p.TriedAt = s.newID("pi_"), s.newID("ch_"), s.now()
		s.index(p)
	}
	switch outcome {
	case "decline": // the session stays open for another try
		s.emitStripe("payment_intent.payment_failed", p, intentOf)
		return ""
	case "pay":
		s.chargeAtStripe(p)
		s.emitStripe("payment_intent.succeeded", p, intentOf)
	case "late":
		p.Status = processing
		s.schedule(&task{Kind: succeedLate, At: s.later(), ID: p.ID})
	case "late-decline":
		p.Status = processing
		s.schedule(&task{Kind: declineLate, At: s.later(), ID: p.ID})
	}
	s.emitStripe("checkout.session.completed", p, sessionOf)
	return strings.ReplaceAll(p.SuccessURL, "{CHECKOUT_SESSION_ID}", p.ID)
}

func (stripe) finish(s *sandbox, p *payment, result status) {
	if p.Status = result; result == paid {
		s.chargeAtStripe(p)
		s.emitStripe("payment_intent.succeeded", p, intentOf)
		s.emitStripe("checkout.session.async_payment_succeeded", p, sessionOf)
	} else {
		s.emitStripe("payment_intent.payment_failed", p, intentOf)
		s.emitStripe("checkout.session.async_payment_failed", p, sessionOf)
	}
}

func (stripe) expire(s *sandbox, p *payment) {
	p.Status = expired
	s.emitStripe("checkout.session.expired", p, sessionOf)
}

func (s *sandbox) emitStripe(event string, p *payment, render func(*payment, expansions) any) {
	s.emit("stripe", event, func() any {
		if s.faults.ThinEvents {
			return object{"id": s.newID("evt_"), "object": "v2.core.event", "livemode": p.IsLive, "type": "v1." + event}
		}
		return object{"id": s.newID("evt_"), "object": "event", "api_version": stripeVersion, "created": s.now().seconds(), "livemode": p.IsLive,
			"pending_webhooks": 1, "type": event, "data": object{"object": render(p, nil)}}
	})
}

package main

import "strings"

type metadata map[string]string

func (m metadata) orEmpty() metadata {
	if m == nil {
		return metadata{}
	}
	return m
}

// expansions is the paths of a request's expand[], such as "payment_intent.latest_charge".
type expansions []string

func (e expansions) below(field string) (rest expansions, isExpanded bool) {
	for _, path := range e {
		if first, more, _ := strings.Cut(path, "."); first == field {
			rest, isExpanded = append(rest, more), true
		}
	}
	return rest, isExpanded
}

// link is the value of a field that names another object: its ID, or the object if the request expands it.
func (e expansions) link(field, id string, p *payment, render func(*payment, expansions) any) any {
	if rest, isExpanded := e.below(field); isExpanded && id != "" {
		return render(p, rest)
	}
	return orNull(id)
}

func sessionStatus(p *payment) string {
	if p.Status == open || p.Status == expired {
		return string(p.Status)
	}
	return "complete"
}

// session is a struct because the benchmark creates little else, and a map is encoded more slowly.
type session struct {
	ID                string   `json:"id"`
	Object            string   `json:"object"`
	AmountSubtotal    int64    `json:"amount_subtotal"`
	AmountTotal       int64    `json:"amount_total"`
	CancelURL         any      `json:"cancel_url"`
	ClientReferenceID any      `json:"client_reference_id"`
	Created           int64    `json:"created"`
	Currency          string   `json:"currency"`
	ExpiresAt         int64    `json:"expires_at"`
	Livemode          bool     `json:"livemode"`
	Metadata          metadata `json:"metadata"`
	Mode              string   `json:"mode"`
	PaymentIntent     any      `json:"payment_intent"`
	PaymentStatus     string   `json:"payment_status"`
	Status            string   `json:"status"`
	SuccessURL        string   `json:"success_url"`
	UIMode            string   `json:"ui_mode"`
	URL               any      `json:"url"`
}

func sessionOf(p *payment, e expansions) any {
	s := &session{ID: p.ID, Object: "checkout.session", AmountSubtotal: p.Amount, AmountTotal: p.Amount, CancelURL: orNull(p.CancelURL),
		ClientReferenceID: orNull(p.Reference), Created: p.CreatedAt.seconds(), Currency: p.Currency, ExpiresAt: p.ExpiresAt.seconds(),
		Metadata: p.Metadata.orEmpty(), Mode: "payment", PaymentIntent: e.link("payment_intent", p.IntentID, p, intentOf), PaymentStatus: "unpaid",
		Status: sessionStatus(p), SuccessURL: p.SuccessURL, UIMode: "hosted_page", Livemode: p.IsLive}
	if p.Status == paid {
		s.PaymentStatus = "paid"
	}
	if p.Status == open {
		s.URL = p.URL
	}
	return s
}

func intentOf(p *payment, e expansions) any {
	status, lastError := "requires_payment_method", any(nil)
	switch p.Status {
	case paid:
		status = "succeeded"
	case processing:
		status = "processing"
	case expired:
		status = "canceled"
	default:
		lastError = object{"type": "card_error", "code": "card_declined", "decline_code": "generic_decline", "message": "Your card was declined."}
	}
	return object{"id": p.IntentID, "object": "payment_intent", "amount": p.Amount, "amount_received": p.charged(), "created": p.TriedAt.seconds(),
		"currency": p.Currency, "last_payment_error": lastError, "latest_charge": e.link("latest_charge", p.ChargeID, p, chargeOf), "livemode": p.IsLive,
		"metadata": p.IntentMetadata.orEmpty(), "status": status}
}

func chargeOf(p *payment, e expansions) any {
	status := "failed"
	if p.Status == paid {
		status = "succeeded"
	} else if p.Status == processing {
		status = "pending"
	}
	charge := object{"id": p.ChargeID, "object": "charge", "amount": p.Amount, "amount_captured": p.charged(), "amount_refunded": p.refunded(),
		"captured": p.Status == paid, "created": p.TriedAt.seconds(), "currency": p.Currency, "disputed": p.Dispute.ID != "", "livemode": p.IsLive,
		"metadata": p.IntentMetadata.orEmpty(), "paid": p.Status == paid, "payment_intent": e.link("payment_intent", p.IntentID, p, intentOf),
		"refunded": p.refunded() == p.Amount, "status": status}
	if _, isExpanded := e.below("refunds"); isExpanded {
		const embeddedMax = 10
		data := []any{}
		for i := len(p.refunds) - 1; i >= 0 && len(data) < embeddedMax; i-- {
			data = append(data, p.refunds[i].render(p, nil))
		}
		charge["refunds"] = object{"object": "list", "url": "/v1/charges/" + p.ChargeID + "/refunds", "has_more": len(p.refunds) > embeddedMax, "data": data}
	}
	return charge
}

func (r *refund) render(p *payment, e expansions) any {
	rendered := object{"id": r.ID, "object": "refund", "amount": r.Amount, "charge": e.link("charge", p.ChargeID, p, chargeOf),
		"created": r.CreatedAt.seconds(), "currency": p.Currency, "metadata": r.Metadata.orEmpty(),
		"payment_intent": e.link("payment_intent", p.IntentID, p, intentOf), "reason": orNull(r.Reason), "status": "succeeded"}
	if r.HasFailed {
		rendered["status"], rendered["failure_reason"] = "failed", "expired_or_canceled_card"
	}
	return rendered
}

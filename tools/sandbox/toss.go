package main

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

const (
	tossKey        = "test_sk_sandbox"
	tossWindowTime = 30 * time.Minute // for the customer
)

var (
	korea       = time.FixedZone("KST", 9*60*60)
	tossOrderID = regexp.MustCompile(`^[A-Za-z0-9_-]{6,64}$`)
)

// toss is card payments in Toss's payment window, as the API reference of version 2022-11-16 describes them.
type toss struct{}

// transaction is an approval or a cancellation. Its amount is positive in both cases.
type transaction struct {
	Key, PaymentID, Status string
	Amount                 int64 // of a cancellation; an approval has its payment's
	At, PaidOutAt          instant
	PaidOut                int64
}

func (toss) isAuthorized(r *http.Request) bool {
	return r.Header.Get("Authorization") == "Basic "+base64.StdEncoding.EncodeToString([]byte(tossKey+":"))
}

func (toss) keyRules() keyRules {
	return keyRules{header: "Idempotency-Key", lengthMax: 300, lifetime: 15 * 24 * time.Hour, isPerPath: true, storesValidation: true}
}

// After a 500, Toss says to read the payment. Only a confirmation has a status that means "not decided yet".
func (toss) completesLater(r *request) bool { return r.Path == "/v1/payments/confirm" }

func tossError(status int, code, message string) answer {
	return answerOf(status, object{"code": code, "message": message})
}

var (
	tossNotFound = tossError(404, "NOT_FOUND_PAYMENT", "There is no such payment.")
	tossFailed   = tossError(500, "FAILED_PAYMENT_INTERNAL_SYSTEM_PROCESSING", "The payment was not completed.")
)

func (toss) errorFor(t trouble) answer {
	switch t {
	case wrongKey:
		return tossError(401, "UNAUTHORIZED_KEY", "The sandbox takes only its own key, followed by a colon.")
	case keyTooLong:
		return tossError(400, "INVALID_IDEMPOTENCY_KEY", "An idempotency key has at most 300 characters.")
	case keyInUse:
		return tossError(409, "IDEMPOTENT_REQUEST_PROCESSING", "The first request with this idempotency key is in progress.")
	case rateLimited:
		return tossError(403, "FORBIDDEN_CONSECUTIVE_REQUEST", "Too many requests. Try again later.")
	}
	return tossError(500, "FAILED_INTERNAL_SYSTEM_PROCESSING", "An internal operation failed. Try again later.")
}

// tossBody has the fields of all three POST requests. Others are ignored.
type tossBody struct {
	Method, OrderID, OrderName, SuccessURL, FailURL, Currency, PaymentKey, CancelReason string
	Amount, TaxFreeAmount                                                               int64
	CancelAmount, RefundableAmount                                                      *int64
	Metadata                                                                            metadata
}

func invalidAtToss(message string) (func() answer, answer) {
	return nil, tossError(400, "INVALID_REQUEST", message)
}

func (toss) plan(s *sandbox, r *request) (func() answer, answer) {
	var body tossBody
	if r.Method == http.MethodPost {
		if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
			return invalidAtToss(err.Error())
		}
	}
	route := r.route()
	switch route {
	case "POST /v1/payments":
		return s.createAtToss(body, r.Host)
	case "POST /v1/payments/confirm":
		if body.PaymentKey == "" || body.OrderID == "" || body.Amount == 0 {
			return invalidAtToss("paymentKey, orderId and amount are required.")
		}
		return func() answer { return s.confirm(body) }, answer{}
	case "GET /v1/transactions":
		return s.listTransactions(r.Query)
	case "GET /v1/settlements":
		return s.listSettlements(r.Query)
	}
	if key, ok := match(route, "POST /v1/payments/*/cancel"); ok {
		if !hasLength(body.CancelReason, 200) || body.CancelAmount != nil && *body.CancelAmount < 1 {
			return invalidAtToss("cancelReason has 1 to 200 characters, and cancelAmount is positive.")
		}
		return func() answer { return s.cancel(s.tossPayment(key), body) }, answer{}
	}
	var found *payment
	if orderID, ok := match(route, "GET /v1/payments/orders/*"); ok {
		found = s.byOrderID[orderID]
	} else if key, ok := match(route, "GET /v1/payments/*"); ok {
		found = s.tossPayment(key)
	} else {
		return nil, tossError(404, "NOT_FOUND", "The sandbox has only a part of the API, without "+route+".")
	}
	if found == nil || s.faults.HideUnapproved && found.Status != paid {
		return nil, tossNotFound
	}
	return func() answer { return answerOf(200, tossPaymentOf(found)) }, answer{}
}

func hasLength(text string, max int) bool { return text != "" && utf8.RuneCountInString(text) <= max }

func (s *sandbox) tossPayment(key string) *payment {
	if p := s.byID[key]; p != nil && p.Provider == "toss" {
		return p
	}
	return nil
}

func (s *sandbox) isOrderIDTaken(orderID string) bool {
	p := s.byOrderID[orderID]
	return p != nil && p.Status == paid
}

var tossDuplicated = tossError(400, "DUPLICATED_ORDER_ID", "A payment with this orderId was already approved.")

func (s *sandbox) createAtToss(body tossBody, host string) (func() answer, answer) {
	switch {
	case body.Method != "CARD" && body.Method != "카드":
		return invalidAtToss("method is required. The sandbox has only CARD.")
	case !tossOrderID.MatchString(body.OrderID):
		return nil, tossError(400, "INVALID_ORDER_ID", "orderId has 6 to 64 letters, digits, - and _.")
	case !hasLength(body.OrderName, 100):
		return invalidAtToss("orderName has 1 to 100 characters.")
	case !isWebAddress(body.SuccessURL) || !isWebAddress(body.FailURL):
		return invalidAtToss("successUrl and failUrl are required, each with its origin.")
	case body.Currency != "" && body.Currency != "KRW":
		return nil, tossError(400, "NOT_SUPPORTED_CURRENCY", "The sandbox has only KRW.")
	case body.TaxFreeAmount < 0 || body.TaxFreeAmount > body.Amount:
		return invalidAtToss("taxFreeAmount is from 0 to amount.")
	case s.faults.RefuseSessions != "":
		return nil, tossError(400, s.faults.RefuseSessions, sessionRefused)
	case body.Amount < 100:
		return nil, tossError(400, "BELOW_MINIMUM_AMOUNT", "A card payment is at least 100 won.")
	}
	return func() answer {
		if s.isOrderIDTaken(body.OrderID) {
			return tossDuplicated
		}
		p := &payment{ID: s.newID("tsbx"), Provider: "toss", Reference: body.OrderID, Description: body.OrderName, Amount: body.Amount, Currency: "krw",
			SuccessURL: body.SuccessURL, CancelURL: body.FailURL, ExpiresAt: s.now().plus(tossWindowTime), Metadata: body.Metadata, TaxFree: body.TaxFreeAmount}
		s.openPayment(p, host)
		return answerOf(200, tossPaymentOf(p))
	}, answer{}
}

func (s *sandbox) confirm(body tossBody) answer {
	p := s.tossPayment(body.PaymentKey)
	switch {
	case p == nil || p.Status == open || p.Status == expired:
		return tossError(404, "NOT_FOUND_PAYMENT_SESSION", "The customer has not approved this payment, or its time is over.")
	case p.Reference != body.OrderID || p.Amount != body.Amount:
		return tossError(403, "FORBIDDEN_REQUEST", "orderId or amount differs from what the customer approved.")
	case p.Status == paid:
		return tossError(400, "ALREADY_PROCESSED_PAYMENT", "This payment was already processed.")
	case p.Status == processing:
		return tossError(400, "ALREADY_PROCESSING_REQUEST", "This payment is being processed.")
	case p.Status == declined:
		return tossError(403, "REJECT_CARD_COMPANY", "The card company declined the payment.")
	case s.isOrderIDTaken(p.Reference):
		return tossDuplicated
	case p.Outcome == "late":
		p.Status = processing
		s.schedule(&task{Kind: succeedLate, At: s.later(), ID: p.ID})
		return tossFailed
	case p.Outcome == "late-decline":
		toss{}.finish(s, p, declined)
		return tossError(403, "REJECT_CARD_PAYMENT", "The limit is exceeded, or the balance is too low.")
	}
	toss{}.finish(s, p, paid)
	return answerOf(200, tossPaymentOf(p))
}

func (s *sandbox) cancel(p *payment, body tossBody) answer {
	if p == nil {
		return tossNotFound
	}
	left := p.charged() - p.refunded()
	r := &refund{Amount: left, TaxFree: p.taxFreeLeft(), Reason: body.CancelReason}
	if body.CancelAmount != nil {
		r.Amount, r.TaxFree = *body.CancelAmount, body.TaxFreeAmount
	}
	switch {
	case p.Status == paid && left <= 0:
		return tossError(400, "ALREADY_CANCELED_PAYMENT", "This payment was already canceled.")
	case p.Status != paid || s.strikes("failRefunds", s.faults.FailRefunds):
		return tossError(403, "NOT_CANCELABLE_PAYMENT", "This payment cannot be canceled.")
	case body.RefundableAmount != nil && *body.RefundableAmount != left:
		return tossError(400, "NOT_MATCHES_REFUNDABLE_AMOUNT", "refundableAmount differs from the balance.")
	case r.Amount > left:
		return tossError(403, "NOT_CANCELABLE_AMOUNT", "cancelAmount is more than the balance.")
	case r.TaxFree > r.Amount || r.TaxFree > p.taxFreeLeft() || r.Amount-r.TaxFree > left-p.taxFreeLeft():
		return tossError(400, "INVALID_TAX_FREE_AMOUNT", "The taxed or the tax-free part is more than its balance.")
	}
	toss{}.refund(s, p, r)
	return answerOf(200, tossPaymentOf(p))
}

func (p *payment) taxFreeLeft() int64 {
	left := p.TaxFree
	for _, r := range p.refunds {
		left -= r.TaxFree
	}
	return left
}

func (toss) refund(s *sandbox, p *payment, r *refund) {
	if taxedLeft := p.Amount - p.refunded() - p.taxFreeLeft(); r.Amount-r.TaxFree > taxedLeft { // the dashboard returns the taxed part first
		r.TaxFree = r.Amount - taxedLeft
	}
	r.ID = s.newID("txrd_")
	s.addRefund(p, r)
	s.addTransaction(p, r.ID, r.Amount)
	s.emitToss(p)
}

func (s *sandbox) addTransaction(p *payment, key string, amount int64) {
	p.LastTransactionKey = key
	s.Transactions = append(s.Transactions, &transaction{Key: key, PaymentID: p.ID, Status: tossStatus(p), Amount: amount, At: s.now()})
}

func (s *sandbox) listTransactions(query string) (func() answer, answer) {
	q, _ := url.ParseQuery(query)
	start, hasStart := parseKoreanTime(q.Get("startDate"))
	end, hasEnd := parseKoreanTime(q.Get("endDate"))
	if !hasStart || !hasEnd || end < start {
		return nil, tossError(400, "INVALID_DATE", "startDate and endDate are required, in this order, as yyyy-MM-ddTHH:mm:ss.")
	}
	limit := numberIn(q, "limit", 100)
	if limit < 1 || limit > 5000 {
		return invalidAtToss("limit is 1 to 5000.")
	}
	rest := s.Transactions
	if after := q.Get("startingAfter"); after != "" {
		for len(rest) > 0 && rest[0].Key != after {
			rest = rest[1:]
		}
		if len(rest) == 0 {
			return nil, tossError(400, "INVALID_TRANSACTION_KEY", "startingAfter names no transaction.")
		}
		rest = rest[1:]
	}
	return func() answer {
		page := []object{}
		for _, t := range rest {
			if len(page) == limit {
				break
			}
			if p, amount := s.byID[t.PaymentID], t.Amount; t.At.seconds() >= start && t.At.seconds() <= end {
				if amount == 0 {
					amount = p.Amount
				}
				page = append(page, object{"mId": "sandbox", "transactionKey": t.Key, "paymentKey": p.ID, "orderId": p.Reference, "method": "카드",
					"customerKey": nil, "useEscrow": false, "status": t.Status, "transactionAt": tossTime(t.At), "currency": "KRW", "amount": amount})
			}
		}
		return answerOf(200, page)
	}, answer{}
}

// parseKoreanTime gives seconds since 1970. Toss's dates in a query have no offset.
func parseKoreanTime(text string) (int64, bool) {
	for _, layout := range []string{"2006-01-02T15:04:05", "2006-01-02"} {
		if t, err := time.ParseInLocation(layout, text, korea); err == nil {
			return t.Unix(), true
		}
	}
	return 0, false
}

func tossTime(at instant) string { return time.UnixMilli(int64(at)).In(korea).Format(time.RFC3339) }

func (toss) act(s *sandbox, p *payment, outcome string) string {
	back, query := p.CancelURL, url.Values{"orderId": {p.Reference}}
	switch outcome {
	case "back": // Toss leaves orderId out, and sends no webhook
		query = url.Values{"code": {"PAY_PROCESS_CANCELED"}, "message": {"The customer canceled the payment."}}
	case "decline":
		toss{}.finish(s, p, declined)
		query.Set("code", "REJECT_CARD_COMPANY")
		query.Set("message", "The card company declined the payment.")
	default:
		p.Status, p.Outcome, p.ExpiresAt = authorized, outcome, s.now()+instant(s.faults.ConfirmTimeMs)
		s.schedule(&task{Kind: expire, At: p.ExpiresAt, ID: p.ID})
		back = p.SuccessURL
		query.Set("paymentKey", p.ID)
		query.Set("amount", strconv.FormatInt(p.Amount, 10))
	}
	if strings.Contains(back, "?") {
		return back + "&" + query.Encode()
	}
	return back + "?" + query.Encode()
}

func (toss) finish(s *sandbox, p *payment, result status) {
	if p.Status = result; result == paid {
		p.PaidAt, s.byOrderID[p.Reference] = s.now(), p
		s.addTransaction(p, s.newID("txrd_"), 0)
	}
	s.emitToss(p)
}

func (toss) expire(s *sandbox, p *payment) { toss{}.finish(s, p, expired) }

func (s *sandbox) emitToss(p *payment) {
	const event = "PAYMENT_STATUS_CHANGED"
	s.emit("toss", event, func() any {
		return object{"eventType": event, "createdAt": time.UnixMilli(int64(s.now())).In(korea).Format("2006-01-02T15:04:05.000000"), "data": tossPaymentOf(p)}
	})
}

var tossStatuses = map[status]string{open: "READY", authorized: "IN_PROGRESS", processing: "IN_PROGRESS", paid: "DONE", declined: "ABORTED", expired: "EXPIRED"}

func tossStatus(p *payment) string {
	switch refunded := p.refunded(); {
	case refunded >= p.Amount:
		return "CANCELED"
	case refunded > 0:
		return "PARTIAL_CANCELED"
	}
	return tossStatuses[p.Status]
}

func tossPaymentOf(p *payment) object {
	balance := p.Amount
	var cancels []object
	for _, r := range p.refunds {
		balance -= r.Amount
		cancels = append(cancels, object{"transactionKey": r.ID, "cancelAmount": r.Amount, "cancelReason": r.Reason, "canceledAt": tossTime(r.CreatedAt),
			"cancelStatus": "DONE", "refundableAmount": balance, "taxFreeAmount": r.TaxFree})
	}
	taxed := balance - p.taxFreeLeft()
	vat := (2*taxed + 11) / 22 // an eleventh, rounded half up
	rendered := object{"mId": "sandbox", "version": "2022-11-16", "type": "NORMAL", "paymentKey": p.ID, "orderId": p.Reference, "orderName": p.Description,
		"status": tossStatus(p), "currency": "KRW", "country": "KR", "totalAmount": p.Amount, "balanceAmount": balance, "suppliedAmount": taxed - vat,
		"vat": vat, "taxFreeAmount": p.taxFreeLeft(), "isPartialCancelable": true, "requestedAt": tossTime(p.CreatedAt), "approvedAt": nil, "method": nil, "failure": nil,
		"lastTransactionKey": orNull(p.LastTransactionKey), "cancels": cancels, "metadata": p.Metadata, "checkout": object{"url": p.URL}}
	switch p.Status {
	case paid:
		rendered["approvedAt"], rendered["method"] = tossTime(p.PaidAt), "카드"
	case declined:
		rendered["failure"] = object{"code": "REJECT_CARD_COMPANY", "message": "The card company declined the payment."}
	case expired:
		rendered["failure"] = object{"code": "EXPIRED_PAYMENT", "message": "The payment has expired."}
	}
	return rendered
}

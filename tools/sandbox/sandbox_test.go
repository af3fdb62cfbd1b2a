package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const aSession = "mode=payment&managed_payments[enabled]=false&success_url=http://shop/back&client_reference_id=order-1&line_items[0][quantity]=2" +
	"&line_items[0][price_data][currency]=krw&line_items[0][price_data][unit_amount]=1000&line_items[0][price_data][product_data][name]=Tea"

const aTossPayment = `{"method":"CARD","amount":1100,"orderId":"order-1","orderName":"Tea","successUrl":"http://shop/a","failUrl":"http://shop/b"}`

type fixture struct {
	*testing.T
	s *sandbox
}

type reply struct {
	*httptest.ResponseRecorder
	fields object
}

func (r reply) text(name string) string { return fmt.Sprint(r.fields[name]) }

func newFixture(t *testing.T) fixture { return fixture{t, newSandbox(1)} }

func (f fixture) send(route, key, body string) reply {
	method, path, _ := strings.Cut(route, " ")
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Idempotency-Key", key)
	r.SetBasicAuth(map[bool]string{true: tossKey, false: stripeKey}[strings.HasPrefix(path, "/toss")], "")
	got := reply{ResponseRecorder: httptest.NewRecorder()}
	f.s.ServeHTTP(got, r)
	json.Unmarshal(got.Body.Bytes(), &got.fields)
	return got
}

// expect sends a request whose answer must have this status and contain this text.
func (f fixture) expect(status int, text, route, key, body string) reply {
	f.Helper()
	got := f.send(route, key, body)
	if got.Code != status || !strings.Contains(got.Body.String(), text) {
		f.Fatalf("%s: want %d with %q, got %d %s", route, status, text, got.Code, got.Body)
	}
	return got
}

func (f fixture) control(route, body string) reply {
	f.Helper()
	return f.expect(200, "", strings.Replace(route, " ", " /sandbox/", 1), "", body)
}

func (f fixture) advance(d time.Duration) {
	f.control("POST clock", fmt.Sprintf(`{"byMs":%d}`, d.Milliseconds()))
}

func (f fixture) createSession(key string) reply {
	f.Helper()
	return f.expect(200, `"open"`, "POST /stripe/v1/checkout/sessions", key, aSession)
}

func (f fixture) pay(id, outcome string) { f.expect(303, "", "POST /pay/"+id, "", "outcome="+outcome) }

func (f fixture) waitUntil(what string, holds func() bool) {
	f.Helper()
	for end := time.Now().Add(20 * time.Second); !holds(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			f.Fatal("not in time: ", what)
		}
	}
}

func TestStripeIsANewAccount(t *testing.T) {
	f, managed := newFixture(t), strings.Replace(aSession, "&managed_payments[enabled]=false", "", 1)
	f.expect(400, "tax code", "POST /stripe/v1/checkout/sessions", "", managed)
	f.control("PUT faults", `{"oldAccount":true}`)
	f.expect(200, "", "POST /stripe/v1/checkout/sessions", "", managed)
}

func TestStripeReplaysWhatWasFor24Hours(t *testing.T) {
	f := newFixture(t)
	first := f.createSession("k")
	f.pay(first.text("id"), "pay")
	f.advance(24*time.Hour - time.Minute)
	if again := f.createSession("k"); again.Body.String() != first.Body.String() || again.Header().Get("Idempotent-Replayed") != "true" {
		t.Fatal("not a replay: ", again.Body)
	}
	f.expect(400, "idempotency_error", "POST /stripe/v1/checkout/sessions", "k", aSession+"&locale=ko")
	f.advance(time.Minute)
	if f.createSession("k").text("id") == first.text("id") {
		t.Fatal("the key is still known")
	}
}

func TestStripeStoresNoRefusalOfParameters(t *testing.T) {
	f := newFixture(t)
	f.expect(400, "parameter_unknown", "POST /stripe/v1/checkout/sessions", "k", aSession+"&payment_method_types[0]=card")
	f.expect(400, "expires_at", "POST /stripe/v1/checkout/sessions", "k", fmt.Sprint(aSession, "&expires_at=", time.Now().Unix()+29*60))
	f.control("PUT faults", `{"rateLimit":1}`)
	f.expect(429, "rate_limit", "POST /stripe/v1/checkout/sessions", "k", aSession)
	f.control("PUT faults", `{}`)
	f.createSession("k")
}

func TestARepeatDuringTheFirstRequestGets409(t *testing.T) {
	f := newFixture(t)
	f.control("PUT faults", `{"delayMs":60000}`)
	first := make(chan reply)
	go func() { first <- f.send("POST /stripe/v1/checkout/sessions", "k", aSession) }()
	f.waitUntil("the first request runs", func() bool { return f.control("GET health", "").text("inFlight") == "1" })
	f.expect(409, "idempotency_key_in_use", "POST /stripe/v1/checkout/sessions", "k", aSession)
	f.s.stop()
	if (<-first).Code != 200 || len(f.s.Payments) != 1 {
		t.Fatal("the first request did not create one session")
	}
}

func TestAStored500IsReplayedAndMayStillComplete(t *testing.T) {
	f := newFixture(t)
	f.control("PUT faults", `{"store500":1}`)
	for i := 0; i < 40; i++ {
		f.expect(500, "api_error", "POST /stripe/v1/checkout/sessions", fmt.Sprint(i), aSession)
	}
	before := len(f.s.Payments)
	f.control("PUT faults", `{}`)
	f.control("POST settle", "")
	f.expect(500, "api_error", "POST /stripe/v1/checkout/sessions", "0", aSession)
	if after := len(f.s.Payments); before != 0 || after == 0 || after == 40 {
		t.Fatalf("%d sessions before, %d after", before, after)
	}
}

func TestALostAnswerLeavesTheWorkDone(t *testing.T) {
	f := newFixture(t)
	server := httptest.NewServer(f.s)
	defer server.Close()
	f.control("PUT faults", `{"loseAnswers":1}`)
	for i := 0; i < 8; i++ {
		response, err := http.Post(strings.Replace(server.URL, "//", "//"+stripeKey+"@", 1)+"/stripe/v1/checkout/sessions", "", strings.NewReader(aSession))
		if err == nil {
			_, err = io.ReadAll(response.Body)
		}
		if err == nil {
			t.Fatal("a whole answer came")
		}
	}
	f.expect(200, `"payments":8`, "GET /sandbox/health", "", "")
}

func TestTossKeysIgnoreTheBodyAndReplayErrors(t *testing.T) {
	f := newFixture(t)
	key := f.expect(200, "READY", "POST /toss/v1/payments", "k", aTossPayment).text("paymentKey")
	f.expect(200, key, "POST /toss/v1/payments", "k", strings.Replace(aTossPayment, "order-1", "order-2", 1))
	confirm := `{"paymentKey":"` + key + `","orderId":"order-1","amount":1100}`
	f.expect(404, "NOT_FOUND_PAYMENT_SESSION", "POST /toss/v1/payments/confirm", "k", confirm)
	f.pay(key, "pay")
	f.expect(200, `"charged":0`, "GET /sandbox/ledger?totals", "", "")
	f.expect(404, "NOT_FOUND_PAYMENT_SESSION", "POST /toss/v1/payments/confirm", "k", confirm)
	f.expect(200, `"vat":100`, "POST /toss/v1/payments/confirm", "l", confirm)
	f.expect(400, "ALREADY_PROCESSED_PAYMENT", "POST /toss/v1/payments/confirm", "m", confirm)

	cancel := "POST /toss/v1/payments/" + key + "/cancel"
	f.expect(200, "PARTIAL_CANCELED", cancel, "", `{"cancelReason":"cold","cancelAmount":100}`)
	f.expect(403, "NOT_CANCELABLE_AMOUNT", cancel, "", `{"cancelReason":"cold","cancelAmount":1001}`)
	f.expect(200, `"balanceAmount":0`, cancel, "", `{"cancelReason":"cold"}`)
	f.expect(200, `{"charges":1,"charged":1100,"refunded":1100,"net":0}`, "GET /sandbox/ledger?totals", "", "")
}

func TestTossExpiresWithoutAConfirmationIn10Minutes(t *testing.T) {
	f := newFixture(t)
	key := f.expect(200, "READY", "POST /toss/v1/payments", "", aTossPayment).text("paymentKey")
	f.advance(29 * time.Minute)
	f.pay(key, "pay")
	f.advance(9 * time.Minute)
	f.expect(200, "IN_PROGRESS", "GET /toss/v1/payments/orders/order-1", "", "")
	f.advance(time.Minute)
	f.expect(200, `"EXPIRED"`, "GET /toss/v1/payments/"+key, "", "")
}

func TestARestartKeepsPaymentsKeysAndWhatIsPending(t *testing.T) {
	f, file := newFixture(t), filepath.Join(t.TempDir(), "state.json")
	received := make(chan string, 16)
	shop := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		received <- string(body)
	}))
	defer shop.Close()
	start := func() {
		f.s = newSandbox(1)
		f.s.stateFile, f.s.endpoints = file, endpoints{Stripe: []string{shop.URL}, Events: []string{"checkout.session.completed"}}
		if err := f.s.load(); err != nil {
			t.Fatal(err)
		}
	}
	start()
	id := f.createSession("k").text("id")
	f.pay(id, "late")
	f.s.save()

	start()
	f.expect(200, id, "POST /stripe/v1/checkout/sessions", "k", aSession)
	f.expect(200, `"unpaid"`, "GET /stripe/v1/checkout/sessions/"+url.PathEscape(id), "", "")
	f.control("POST settle", "")
	f.expect(200, `"order-1":{"charges":1,"charged":2000`, "GET /sandbox/ledger", "", "")
	f.waitUntil("the webhook comes", func() bool { return len(received) == 1 })
	if body := <-received; !strings.Contains(body, `"unpaid"`) {
		t.Fatal("the webhook does not tell what was: ", body)
	}
}

func TestFaultsAreChecked(t *testing.T) {
	f := newFixture(t)
	f.expect(400, "loseAnswers", "PUT /sandbox/faults", "", `{"loseAnswers":10}`)
	f.expect(400, "unknown field", "PUT /sandbox/faults", "", `{"delay":10}`)
}

func TestFormatAmount(t *testing.T) {
	for want, given := range map[string]payment{"1,234,500 KRW": {Amount: 1234500, Currency: "krw"}, "0.50 USD": {Amount: 50, Currency: "usd"}} {
		if got := formatAmount(given.Amount, given.Currency); got != want {
			t.Errorf("want %s, got %s", want, got)
		}
	}
}

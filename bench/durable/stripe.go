package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

type order struct {
	PhoneNumber string `json:"phoneNumber"`
	ProductName string `json:"productName"`
	Qty         int    `json:"qty"`
	Amt         int    `json:"amt"`
}

type payment struct {
	Session string `json:"session"`
	URL     string `json:"paymentUrl"`
}

// The base URL of Stripe's API.
type stripe string

var client = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 1000}}

// Each attempt must send the same body. A real shop would record this time with the order; the rivals skip that work.
var expiry = strconv.FormatInt(time.Now().Add(23*time.Hour).Unix(), 10)

// createSession sends the request that Crema sends. The key is the same for each try of an order.
func (base stripe) createSession(key string, o order) (payment, error) {
	returnURL := "http://localhost:8080/webhooks/stripe/return?reference=" + key
	form := url.Values{
		"mode":                      {"payment"},
		"client_reference_id":       {key},
		"metadata[crema_reference]": {key},
		"payment_intent_data[metadata][crema_reference]": {key},
		"managed_payments[enabled]":                      {"false"},
		"payment_method_types[0]":                        {"card"},
		"line_items[0][quantity]":                        {"1"},
		"line_items[0][price_data][currency]":            {"krw"},
		"line_items[0][price_data][unit_amount]":         {strconv.Itoa(o.Amt)},
		"line_items[0][price_data][product_data][name]":  {o.ProductName},
		"success_url": {returnURL},
		"cancel_url":  {returnURL},
		"expires_at":  {expiry},
	}
	request, err := http.NewRequest("POST", string(base)+"/v1/checkout/sessions", strings.NewReader(form.Encode()))
	if err != nil {
		return payment{}, err
	}
	request.Header.Set("Authorization", "Bearer sk_test_sandbox")
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("Stripe-Version", "2026-08-26.dahlia")
	request.Header.Set("Idempotency-Key", key)
	response, err := client.Do(request)
	if err != nil {
		return payment{}, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return payment{}, err
	}
	if response.StatusCode != http.StatusOK {
		return payment{}, fmt.Errorf("%s: %s", response.Status, body)
	}
	var session struct{ ID, URL string }
	err = json.Unmarshal(body, &session)
	return payment{session.ID, session.URL}, err
}

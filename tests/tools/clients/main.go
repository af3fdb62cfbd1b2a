// main URL: calls operations through a client from oapi-codegen. ../generated_client.py describes the protocol.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"reflect"
	"strings"

	"clients/made"
)

type call struct {
	Operation   string
	Path        map[string]json.RawMessage // no path has more than one parameter
	Query       map[string]json.RawMessage
	Header      map[string]json.RawMessage
	Credentials map[string]string
	Body        json.RawMessage
	Bytes       *string
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func invoke(client *made.ClientWithResponses, c call) reflect.Value {
	name := strings.ToUpper(c.Operation[:1]) + c.Operation[1:]
	if c.Bytes != nil {
		name += "WithBody"
	}
	method := reflect.ValueOf(client).MethodByName(name + "WithResponse")
	arguments := []reflect.Value{reflect.ValueOf(context.Background())}
	add := func(values ...any) {
		typed := reflect.New(method.Type().In(len(arguments)))
		for _, value := range values {
			must(0, json.Unmarshal(must(json.Marshal(value)), typed.Interface()))
		}
		arguments = append(arguments, typed.Elem())
	}
	for _, value := range c.Path {
		add(value)
	}
	if strings.HasSuffix(method.Type().In(len(arguments)).String(), "Params") {
		add(c.Query, c.Header)
	}
	if c.Bytes != nil {
		arguments = append(arguments, reflect.ValueOf("application/octet-stream"), reflect.ValueOf(strings.NewReader(*c.Bytes)))
	} else if c.Body != nil {
		add(c.Body)
	}
	results := method.Call(append(arguments, reflect.ValueOf(func(_ context.Context, r *http.Request) error {
		for name, value := range c.Credentials {
			r.Header.Set(name, value)
		}
		return nil
	})))
	err, _ := results[1].Interface().(error)
	return must(results[0], err).Elem()
}

func main() {
	noRedirects := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	client := must(made.NewClientWithResponses(os.Args[1], made.WithHTTPClient(noRedirects)))
	for calls := json.NewDecoder(os.Stdin); ; {
		var c call
		err := calls.Decode(&c)
		if err == io.EOF {
			return
		}
		response := invoke(client, must(c, err))
		raw := response.FieldByName("HTTPResponse").Interface().(*http.Response)
		result := map[string]any{"status": raw.StatusCode, "type": raw.Header.Get("Content-Type"), "text": string(response.FieldByName("Body").Bytes())}
		for field, value := range response.Fields() {
			if strings.Contains(strings.ToUpper(field.Name), "JSON") && !value.IsNil() {
				result["parsed"] = value.Interface()
			}
		}
		fmt.Println(string(must(json.Marshal(result))))
	}
}

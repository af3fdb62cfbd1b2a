// main.go URL PHONE: a client that openapi-generator has made orders, lists and cancels. Prints the ids of the orders that it canceled.
package main

import (
	"context"
	"fmt"
	"os"
	"path"
	"strconv"

	"shop/crema"
)

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func main() {
	configuration := crema.NewConfiguration()
	configuration.Servers = crema.ServerConfigurations{{URL: os.Args[1]}}
	phone, coffee := os.Args[2], "coffee"
	orders, ctx := crema.NewAPIClient(configuration).OrdersAPI, context.Background()

	qty, amt := int64(2), int64(1)<<31
	order := crema.PlaceOrder{PhoneNumber: phone, ProductName: coffee, Qty: qty, Amt: amt}
	_, _, err := orders.PostOrders(ctx).PlaceOrder(order).IdempotencyKey("go-" + phone).Execute()
	check(err)

	page, _, err := orders.GetOrders(ctx).Size(1000).Execute()
	check(err)
	for _, o := range page.Embedded.Orders {
		if o.PhoneNumber != phone || o.Amt != amt {
			continue
		}
		self := o.Links["self"]
		id, err := strconv.ParseInt(path.Base(self.Href), 10, 64)
		check(err)
		canceled, _, err := orders.PatchOrdersById(ctx, id).CancelOrder(crema.CancelOrder{Status: "OrderCanceled"}).Execute()
		check(err)
		if canceled.Status == "OrderCanceled" {
			fmt.Println(id)
		}
	}
}

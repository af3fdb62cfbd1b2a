import crema.ApiClient;
import crema.api.OrdersApi;
import crema.model.*;

/** Main URL PHONE: a client that openapi-generator has made orders, lists and cancels. Prints the ids of the orders that it canceled. */
class Main {
  public static void main(String[] arguments) throws Exception {
    OrdersApi orders = new OrdersApi(new ApiClient().setBasePath(arguments[0]));
    String phone = arguments[1];
    long amt = 1L << 31;
    PlaceOrder order = new PlaceOrder().phoneNumber(phone).productName("coffee").qty(2L).amt(amt);
    orders.postOrders(order).idempotencyKey("java-" + phone).execute();

    for (Order o : orders.getOrders().size(1000L).execute().getEmbedded().getOrders()) {
      if (!o.getPhoneNumber().equals(phone) || o.getAmt() != amt) continue;
      String self = o.getLinks().get("self").getHref();
      long id = Long.parseLong(self.substring(self.lastIndexOf('/') + 1));
      Order canceled = orders.patchOrdersById(id, new CancelOrder().status(CancelOrder.StatusEnum.ORDER_CANCELED)).execute();
      if (canceled.getStatus().equals("OrderCanceled")) System.out.println(id);
    }
  }
}

#include <catch2/catch.hpp>

#include <crema/external/http_message.hpp>

namespace crema {

TEST_CASE("http_message: what is encoded as a form is read back from a query") {
  const std::string text = "a&b=c+d %/커피";
  const http_request r{"GET", "/x?" + form_encoded({{"metadata[id]", text}, {"empty", ""}})};
  CHECK(r.target == "/x?metadata%5Bid%5D=a%26b%3Dc%2Bd%20%25%2F%EC%BB%A4%ED%94%BC&empty=");
  CHECK(r.query("metadata[id]") == text);
  CHECK(r.query("empty") == "");
  CHECK_FALSE(r.query("metadata"));
}

TEST_CASE("http_message: a query may have plus signs, bare names and broken escapes") {
  const http_request r{"GET", "/x?a=1+2&bare&b=%4&c=%zz%41"};
  CHECK(r.query("a") == "1 2");
  CHECK(r.query("bare") == "");
  CHECK(r.query("b") == "%4");
  CHECK(r.query("c") == "%zzA");
}

}  // namespace crema

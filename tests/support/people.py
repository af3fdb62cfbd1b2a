"""Test users: creates tokens with a node's own keys, and enters them in the sign-in form."""

import os
import subprocess

from crema import run_ok

# `crema token` takes a lifetime in hours. Node.js, which builds the pages, signs the same claims with an earlier expiry.
SIGN_ANEW = """
const [file, token, seconds] = process.argv.slice(1), [head, body] = token.split(".");
const claims = { ...JSON.parse(Buffer.from(body, "base64url")), exp: Math.ceil(Date.now() / 1000) + Number(seconds) };
const signed = `${head}.${Buffer.from(JSON.stringify(claims)).toString("base64url")}`;
const key = { key: JSON.parse(require("fs").readFileSync(file)), format: "jwk", dsaEncoding: "ieee-p1363" };
console.log(`${signed}.${require("crypto").sign("sha256", Buffer.from(signed), key).toString("base64url")}`);
"""
SIGN_FOR_EACH = """
const [file, token, count] = process.argv.slice(1), [head, body] = token.split("."), crypto = require("crypto");
const key = { key: crypto.createPrivateKey({ key: JSON.parse(require("fs").readFileSync(file)), format: "jwk" }), dsaEncoding: "ieee-p1363" };
for (let n = 0; n < count; ++n) {
  const claims = { ...JSON.parse(Buffer.from(body, "base64url")), sub: `user-${n}`, phoneNumber: `010${20000000 + n}` };
  const signed = `${head}.${Buffer.from(JSON.stringify(claims)).toString("base64url")}`;
  console.log(20000000 + n, `${signed}.${crypto.sign("sha256", Buffer.from(signed), key).toString("base64url")}`);
}
"""


def make_token(directory, *roles, **claims):
    """Signs with the key in `directory`, which the first call creates."""
    told = run_ok("token", directory, *[word for role in roles for word in ("--role", role)],
                  *[word for name, value in claims.items() for word in ("--claim", f"{name}={value}")])
    return told.stdout.strip()


class People:
    """Creates tokens. `settings` configures a node to accept them."""

    def __init__(self, directory):
        self.directory = directory / "secrets"
        self.token("nobody")  # creates the keys
        self.settings = {"security.keysFile": self.directory / "tokens.json"}

    def token(self, role, **claims):
        return make_token(self.directory, role, **claims)

    def many(self, role, count):
        """A line for each user: the last eight digits of a phone number, and a token."""
        return subprocess.check_output(["node", "-e", SIGN_FOR_EACH, self.directory / "tokens-key.json", self.token(role), str(count)],
                                       text=True, env={**os.environ, "FORCE_COLOR": "0"})

    def expiring(self, token, seconds):
        return subprocess.check_output(["node", "-e", SIGN_ANEW, self.directory / "tokens-key.json", token, str(seconds)], text=True).strip()


def sign_in(page, token):
    page.get_by_label("Token").fill(token)
    page.get_by_role("button", name="Sign in with this token").click()
    return page


def enter(page, number, label="Customer number"):
    """Without sign-in, a page asks for the user's number."""
    page.get_by_label(label).fill(str(number))
    page.get_by_role("button", name="Go on").click()
    return page

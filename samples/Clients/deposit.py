"""Deposits into an account of the sample Bank exactly once.

usage: python3 deposit.py ACCOUNT AMOUNT URL...
"""
import http.client
import itertools
import random
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid

TRANSIENT = {408, 429, 502, 503, 504}


class RequestFailed(Exception):
    """The request may have taken effect. To find out, send it again with the same key."""

    def __init__(self, key, reason):
        super().__init__(f"The request with the key {key} failed: {reason}")
        self.key = key


class NoRedirect(urllib.request.HTTPRedirectHandler):
    """The page to which a login redirects would look like a success."""

    def redirect_request(self, *_):
        return None


def post(urls, path, key, patience=60):
    """Sends one request to each instance in turn, until it has a final response. Returns its body."""
    deadline = time.monotonic() + patience
    for attempt, url in enumerate(itertools.cycle(urls)):
        request = urllib.request.Request(url + path, method="POST", headers={"Idempotency-Key": key})
        delay = random.uniform(0.5, 1) * min(0.1 * 2**attempt, 2)
        try:
            status, headers, body = send(request)
        except (OSError, http.client.HTTPException) as error:
            reason = repr(error)
        else:
            if status < 300:
                return body
            reason = f"{status} {body}"
            retry_after = headers.get("Retry-After", "")
            is_running = status == 409 and retry_after != ""
            if not (is_running or status in TRANSIENT) or '"ResponseLost"' in body:
                raise RequestFailed(key, reason)
            if retry_after.isdigit():
                delay = max(delay, int(retry_after))
        if time.monotonic() + delay > deadline:
            raise RequestFailed(key, reason)
        time.sleep(delay)


def send(request):
    try:
        response = urllib.request.build_opener(NoRedirect).open(request, timeout=10)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return response.status, response.headers, response.read().decode()


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    account, amount, *instances = sys.argv[1:]
    query = urllib.parse.urlencode({"amount": amount})
    deposit = f"/accounts/{urllib.parse.quote(account, safe='')}/deposit?{query}"
    try:
        # One key for the deposit, however many attempts it takes.
        print(post(instances, deposit, key=str(uuid.uuid4())))
    except RequestFailed as failure:
        sys.exit(str(failure))

"""events.py URL COUNT: follows the events with sseclient-py, and reconnects when a stream ends. Prints how each interruption was detected,
and the offsets of the first COUNT events."""

import json
import sys

import requests
import sseclient

url, count = sys.argv[1], int(sys.argv[2])
place, offsets = {}, []
while len(offsets) < count:
    stream = requests.get(url, headers={"Accept": "text/event-stream", **place}, stream=True, timeout=20)
    try:
        for event in sseclient.SSEClient(stream).events():
            offsets.append(json.loads(event.data)["offset"])
            place = {"Last-Event-ID": event.id}
            if len(offsets) == count:
                break
    except (requests.RequestException, json.JSONDecodeError) as cut:
        print(type(cut).__name__)
print(*offsets)

"""A browser's EventSource outlasts an outage."""

import time

import pytest
from harness.client import znode
from harness.proxy import RunningProxy

LISTEN = """() => {
  window.values = []
  window.source = new EventSource('/v1/events?path=/a&include=value')
  source.addEventListener('changed', event => values.push(JSON.parse(event.data).text))
  return new Promise(resolve => source.addEventListener('bookmark', () => resolve()))
}"""
OUTAGE_SECONDS = 20


@pytest.mark.long
@pytest.mark.parametrize("survivors", [1, 0])
def test_a_stream_goes_on_straight_and_through_the_proxy(
    make_ensemble, browser, tmp_path, survivors
):
    ensemble = make_ensemble()
    ensemble[1].http.put(znode("/a"), "0").expect(201)
    urls = [f"http://127.0.0.1:{member.seat.http}" for member in ensemble]
    with (
        RunningProxy(tmp_path, {"AVIARY_ENDPOINTS": ",".join(urls)}) as proxy,
        browser.new_context() as context,
    ):
        pages = [context.new_page(), context.new_page()]
        for page, url in zip(pages, [urls[0], proxy.url], strict=True):
            page.goto(url + "/livez")
            page.evaluate(LISTEN)
        ensemble[2].http.put(znode("/a"), "1").expect(200)
        down = list(ensemble)[survivors:]
        for member in down:
            member.kill()
        time.sleep(OUTAGE_SECONDS)
        for member in down:
            member.start()
        ensemble.wait_ready()[2].http.put(znode("/a"), "2").expect(200)
        for page in pages:
            page.wait_for_function("() => values.includes('2')", timeout=60_000)
            assert page.evaluate("values") == ["1", "2"]

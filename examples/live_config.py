from aviary import Aviary

with Aviary() as aviary:  # AVIARY_ENDPOINTS, AVIARY_TOKEN and AVIARY_CACERT
    for config in aviary.live("/app"):
        print(config, flush=True)

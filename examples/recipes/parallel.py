from threading import Event

from aviary import Aviary, AviaryError

with Aviary() as aviary:
    while not Event().wait(1):  # Once a second.
        for name in aviary.children("/queue"):
            try:
                with aviary.lock(f"/claims/{name}", wait=0) as claim:
                    if job := aviary.get(f"/queue/{name}"):
                        print("doing", job.text, flush=True)  # Do the job here.
                        aviary.delete(f"/queue/{name}", fence=claim.fence)
                aviary.delete(f"/claims/{name}")
            except AviaryError as error:
                assert error.code in ("held", "not-empty", "no-node"), error  # Others have it.

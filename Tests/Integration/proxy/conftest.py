from harness.proxy import ensemble as ensemble
from harness.proxy import proxy as proxy

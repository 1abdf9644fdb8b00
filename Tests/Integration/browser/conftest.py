from .dashboard import visit as visit

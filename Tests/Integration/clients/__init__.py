"""Generated clients, requests made from the OpenAPI document, and the recipes."""

"""django-oauth-toolkit with one user and one public client, as a WSGI application.

It keeps its files in the working directory. TEST_DASHBOARD is the dashboard's origin.
"""

import os
from pathlib import Path

import django
from django.conf import settings
from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.urls import include, path

APPS = ("admin", "auth", "contenttypes", "sessions", "messages")
settings.configure(
    SECRET_KEY="only for this test",
    ALLOWED_HOSTS=["localhost"],
    ROOT_URLCONF=__name__,
    LOGIN_URL="/admin/login/",
    STATIC_URL="/static/",
    INSTALLED_APPS=[*(f"django.contrib.{name}" for name in APPS), "oauth2_provider"],
    MIDDLEWARE=[
        "django.middleware.security.SecurityMiddleware",
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
    ],
    TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True}],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "users.db"}},
    OAUTH2_PROVIDER={
        "OIDC_ENABLED": True,
        "OIDC_RSA_PRIVATE_KEY": Path("signing.key").read_text(),
        "OAUTH2_VALIDATOR_CLASS": f"{__name__}.Validator",
        "SCOPES": {name: name for name in ("openid", "email", "groups")},
    },
)
django.setup()

# Django's models can be imported only after its set-up.
from django.contrib import admin  # noqa: E402
from django.contrib.auth.models import User  # noqa: E402
from oauth2_provider.models import Application  # noqa: E402
from oauth2_provider.oauth2_validators import OAuth2Validator  # noqa: E402


class Validator(OAuth2Validator):
    oidc_claim_scope = OAuth2Validator.oidc_claim_scope | {"groups": "groups"}

    def get_additional_claims(self, request):
        return {"email": request.user.email, "email_verified": True, "groups": ["ops"]}


urlpatterns = [path("admin/", admin.site.urls), path("o/", include("oauth2_provider.urls"))]
call_command("migrate", verbosity=0)
User.objects.create_user("ann", "ann@example.org", "secret", is_staff=True)
Application.objects.create(
    client_id="CLIENT_ID",
    client_type="public",
    authorization_grant_type="authorization-code",
    algorithm="RS256",
    redirect_uris=os.environ["TEST_DASHBOARD"] + "/signed-in",
    allowed_origins=os.environ["TEST_DASHBOARD"],
)
application = get_wsgi_application()

// Written by scripts/embed-manual. Run `make docs` after adding or renaming a page.

/// For each page: a form feed, a line with its path, and its text.
static const unsigned char manual_md[] = {
'\f','d','o','c','s','/','R','E','A','D','M','E','.','m','d','\n',
#embed "../../docs/README.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','a','n','y','-','l','a','n','g','u','a','g','e','.','m','d','\n',
#embed "../../docs/guides/any-language.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','c','l','i','.','m','d','\n',
#embed "../../docs/guides/cli.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','c','l','i','e','n','t','s','.','m','d','\n',
#embed "../../docs/guides/clients.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','c','o','m','p','a','r','i','s','o','n','.','m','d','\n',
#embed "../../docs/guides/comparison.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','c','o','n','f','i','g','u','r','a','t','i','o','n','.','m','d','\n',
#embed "../../docs/guides/configuration.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','d','a','s','h','b','o','a','r','d','.','m','d','\n',
#embed "../../docs/guides/dashboard.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','d','i','s','c','o','v','e','r','y','.','m','d','\n',
#embed "../../docs/guides/discovery.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','g','u','a','r','a','n','t','e','e','s','.','m','d','\n',
#embed "../../docs/guides/guarantees.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','h','i','s','t','o','r','y','.','m','d','\n',
#embed "../../docs/guides/history.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','l','o','c','k','s','.','m','d','\n',
#embed "../../docs/guides/locks.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','p','r','o','g','r','a','m','s','.','m','d','\n',
#embed "../../docs/guides/programs.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','r','e','c','i','p','e','s','.','m','d','\n',
#embed "../../docs/guides/recipes.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','s','e','c','r','e','t','s','.','m','d','\n',
#embed "../../docs/guides/secrets.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','s','t','a','r','t','.','m','d','\n',
#embed "../../docs/guides/start.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','s','t','a','t','u','s','.','m','d','\n',
#embed "../../docs/guides/status.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','w','a','t','c','h','e','s','.','m','d','\n',
#embed "../../docs/guides/watches.md" suffix(,)
'\f','d','o','c','s','/','g','u','i','d','e','s','/','w','e','b','-','p','a','g','e','s','.','m','d','\n',
#embed "../../docs/guides/web-pages.md" suffix(,)
'\f','d','o','c','s','/','o','p','e','r','a','t','i','o','n','s','/','b','a','c','k','u','p','.','m','d','\n',
#embed "../../docs/operations/backup.md" suffix(,)
'\f','d','o','c','s','/','o','p','e','r','a','t','i','o','n','s','/','i','n','s','t','a','l','l','.','m','d','\n',
#embed "../../docs/operations/install.md" suffix(,)
'\f','d','o','c','s','/','o','p','e','r','a','t','i','o','n','s','/','k','u','b','e','r','n','e','t','e','s','.','m','d','\n',
#embed "../../docs/operations/kubernetes.md" suffix(,)
'\f','d','o','c','s','/','o','p','e','r','a','t','i','o','n','s','/','m','e','m','b','e','r','s','.','m','d','\n',
#embed "../../docs/operations/members.md" suffix(,)
'\f','d','o','c','s','/','o','p','e','r','a','t','i','o','n','s','/','m','o','n','i','t','o','r','i','n','g','.','m','d','\n',
#embed "../../docs/operations/monitoring.md" suffix(,)
'\f','d','o','c','s','/','o','p','e','r','a','t','i','o','n','s','/','p','r','o','d','u','c','t','i','o','n','.','m','d','\n',
#embed "../../docs/operations/production.md" suffix(,)
'\f','d','o','c','s','/','o','p','e','r','a','t','i','o','n','s','/','r','e','c','o','v','e','r','y','.','m','d','\n',
#embed "../../docs/operations/recovery.md" suffix(,)
'\f','d','o','c','s','/','o','p','e','r','a','t','i','o','n','s','/','s','e','c','u','r','i','t','y','.','m','d','\n',
#embed "../../docs/operations/security.md" suffix(,)
'\f','d','o','c','s','/','a','p','p','e','n','d','i','c','e','s','/','b','y','-','h','a','n','d','.','m','d','\n',
#embed "../../docs/appendices/by-hand.md" suffix(,)
'\f','d','o','c','s','/','a','p','p','e','n','d','i','c','e','s','/','z','o','o','k','e','e','p','e','r','.','m','d','\n',
#embed "../../docs/appendices/zookeeper.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','a','c','c','e','s','s','.','m','d','\n',
#embed "../../docs/reference/access.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','b','a','c','k','u','p','s','.','m','d','\n',
#embed "../../docs/reference/backups.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','c','h','a','r','t','.','m','d','\n',
#embed "../../docs/reference/chart.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','c','l','i','e','n','t','s','.','m','d','\n',
#embed "../../docs/reference/clients.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','c','o','m','m','a','n','d','s','.','m','d','\n',
#embed "../../docs/reference/commands.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','d','a','s','h','b','o','a','r','d','.','m','d','\n',
#embed "../../docs/reference/dashboard.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','d','a','t','a','-','d','i','r','e','c','t','o','r','y','.','m','d','\n',
#embed "../../docs/reference/data-directory.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','d','o','c','u','m','e','n','t','s','.','m','d','\n',
#embed "../../docs/reference/documents.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','e','x','e','c','.','m','d','\n',
#embed "../../docs/reference/exec.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','g','e','n','e','r','a','t','e','d','-','c','l','i','e','n','t','s','.','m','d','\n',
#embed "../../docs/reference/generated-clients.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','g','l','o','s','s','a','r','y','.','m','d','\n',
#embed "../../docs/reference/glossary.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','i','s','t','o','r','y','.','m','d','\n',
#embed "../../docs/reference/history.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','.','m','d','\n',
#embed "../../docs/reference/http.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','/','a','c','c','e','s','s','.','m','d','\n',
#embed "../../docs/reference/http/access.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','/','b','a','c','k','u','p','.','m','d','\n',
#embed "../../docs/reference/http/backup.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','/','c','l','u','s','t','e','r','.','m','d','\n',
#embed "../../docs/reference/http/cluster.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','/','d','e','p','r','e','c','a','t','e','d','.','m','d','\n',
#embed "../../docs/reference/http/deprecated.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','/','d','o','c','u','m','e','n','t','s','.','m','d','\n',
#embed "../../docs/reference/http/documents.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','/','e','v','e','n','t','s','.','m','d','\n',
#embed "../../docs/reference/http/events.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','/','o','b','j','e','c','t','s','.','m','d','\n',
#embed "../../docs/reference/http/objects.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','/','s','e','s','s','i','o','n','s','.','m','d','\n',
#embed "../../docs/reference/http/sessions.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','/','t','r','a','n','s','a','c','t','i','o','n','s','.','m','d','\n',
#embed "../../docs/reference/http/transactions.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','/','z','n','o','d','e','s','.','m','d','\n',
#embed "../../docs/reference/http/znodes.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','i','n','t','e','g','r','a','t','i','o','n','s','.','m','d','\n',
#embed "../../docs/reference/integrations.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','l','i','m','i','t','s','.','m','d','\n',
#embed "../../docs/reference/limits.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','m','e','t','r','i','c','s','.','m','d','\n',
#embed "../../docs/reference/metrics.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','n','a','m','e','s','.','m','d','\n',
#embed "../../docs/reference/names.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','p','e','r','f','o','r','m','a','n','c','e','.','m','d','\n',
#embed "../../docs/reference/performance.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','p','r','o','b','l','e','m','s','.','m','d','\n',
#embed "../../docs/reference/problems.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','p','r','o','x','i','e','s','.','m','d','\n',
#embed "../../docs/reference/proxies.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','s','e','t','t','i','n','g','s','.','m','d','\n',
#embed "../../docs/reference/settings.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','s','i','g','n','-','i','n','.','m','d','\n',
#embed "../../docs/reference/sign-in.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','s','p','e','c','i','a','l','-','c','a','s','e','s','.','m','d','\n',
#embed "../../docs/reference/special-cases.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','v','a','l','u','e','s','.','m','d','\n',
#embed "../../docs/reference/values.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','w','a','t','c','h','e','s','.','m','d','\n',
#embed "../../docs/reference/watches.md" suffix(,)
'\f','c','l','i','e','n','t','s','/','j','a','v','a','s','c','r','i','p','t','/','R','E','A','D','M','E','.','m','d','\n',
#embed "../../clients/javascript/README.md" suffix(,)
'\f','c','l','i','e','n','t','s','/','p','y','t','h','o','n','/','R','E','A','D','M','E','.','m','d','\n',
#embed "../../clients/python/README.md" suffix(,)
'\f','S','o','u','r','c','e','s','/','A','v','i','a','r','y','C','l','i','e','n','t','/','R','E','A','D','M','E','.','m','d','\n',
#embed "../../Sources/AviaryClient/README.md" suffix(,)
'\f','C','H','A','N','G','E','L','O','G','.','m','d','\n',
#embed "../../CHANGELOG.md" suffix(,)
};

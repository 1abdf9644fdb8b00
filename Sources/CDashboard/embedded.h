// Written by scripts/embed-files. Run `make docs` after adding or renaming a file.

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

static const unsigned char access_dialogs_js[] = {
#embed "files/access-dialogs.js"
};
static const unsigned char access_js[] = {
#embed "files/access.js"
};
static const unsigned char acl_editor_js[] = {
#embed "files/acl-editor.js"
};
static const unsigned char acl_js[] = {
#embed "files/acl.js"
};
static const unsigned char api_js[] = {
#embed "files/api.js"
};
static const unsigned char banners_js[] = {
#embed "files/banners.js"
};
static const unsigned char chart_js[] = {
#embed "files/chart.js"
};
static const unsigned char clients_js[] = {
#embed "files/clients.js"
};
static const unsigned char code_flow_js[] = {
#embed "files/code-flow.js"
};
static const unsigned char contents_js[] = {
#embed "files/contents.js"
};
static const unsigned char curl_example_js[] = {
#embed "files/curl-example.js"
};
static const unsigned char curl_js[] = {
#embed "files/curl.js"
};
static const unsigned char deletion_js[] = {
#embed "files/deletion.js"
};
static const unsigned char diff_js[] = {
#embed "files/diff.js"
};
static const unsigned char digest_js[] = {
#embed "files/digest.js"
};
static const unsigned char document_review_js[] = {
#embed "files/document-review.js"
};
static const unsigned char documents_js[] = {
#embed "files/documents.js"
};
static const unsigned char dom_js[] = {
#embed "files/dom.js"
};
static const unsigned char editor_js[] = {
#embed "files/editor.js"
};
static const unsigned char ensemble_css[] = {
#embed "files/ensemble.css"
};
static const unsigned char ensemble_js[] = {
#embed "files/ensemble.js"
};
static const unsigned char explorer_js[] = {
#embed "files/explorer.js"
};
static const unsigned char folders_js[] = {
#embed "files/folders.js"
};
static const unsigned char format_js[] = {
#embed "files/format.js"
};
static const unsigned char help_js[] = {
#embed "files/help.js"
};
static const unsigned char history_pages_js[] = {
#embed "files/history-pages.js"
};
static const unsigned char history_js[] = {
#embed "files/history.js"
};
static const unsigned char icon_svg[] = {
#embed "files/icon.svg"
};
static const unsigned char index_html[] = {
#embed "files/index.html"
};
static const unsigned char inline_editor_js[] = {
#embed "files/inline-editor.js"
};
static const unsigned char invisible_js[] = {
#embed "files/invisible.js"
};
static const unsigned char issuers_js[] = {
#embed "files/issuers.js"
};
static const unsigned char keys_js[] = {
#embed "files/keys.js"
};
static const unsigned char lanes_js[] = {
#embed "files/lanes.js"
};
static const unsigned char last_hour_js[] = {
#embed "files/last-hour.js"
};
static const unsigned char live_js[] = {
#embed "files/live.js"
};
static const unsigned char login_code_js[] = {
#embed "files/login-code.js"
};
static const unsigned char lost_writes_js[] = {
#embed "files/lost-writes.js"
};
static const unsigned char main_js[] = {
#embed "files/main.js"
};
static const unsigned char manual_links_js[] = {
#embed "files/manual-links.js"
};
static const unsigned char manual_search_js[] = {
#embed "files/manual-search.js"
};
static const unsigned char manual_js[] = {
#embed "files/manual.js"
};
static const unsigned char markdown_js[] = {
#embed "files/markdown.js"
};
static const unsigned char mask_js[] = {
#embed "files/mask.js"
};
static const unsigned char member_card_js[] = {
#embed "files/member-card.js"
};
static const unsigned char menu_js[] = {
#embed "files/menu.js"
};
static const unsigned char message_js[] = {
#embed "files/message.js"
};
static const unsigned char notes_js[] = {
#embed "files/notes.js"
};
static const unsigned char page_head_js[] = {
#embed "files/page-head.js"
};
static const unsigned char paths_js[] = {
#embed "files/paths.js"
};
static const unsigned char permissions_js[] = {
#embed "files/permissions.js"
};
static const unsigned char prose_js[] = {
#embed "files/prose.js"
};
static const unsigned char proxy_check_js[] = {
#embed "files/proxy-check.js"
};
static const unsigned char public_js[] = {
#embed "files/public.js"
};
static const unsigned char quota_js[] = {
#embed "files/quota.js"
};
static const unsigned char rebase_js[] = {
#embed "files/rebase.js"
};
static const unsigned char recovery_js[] = {
#embed "files/recovery.js"
};
static const unsigned char reference_js[] = {
#embed "files/reference.js"
};
static const unsigned char rollback_plan_js[] = {
#embed "files/rollback-plan.js"
};
static const unsigned char rollback_preview_js[] = {
#embed "files/rollback-preview.js"
};
static const unsigned char rollback_js[] = {
#embed "files/rollback.js"
};
static const unsigned char search_js[] = {
#embed "files/search.js"
};
static const unsigned char services_js[] = {
#embed "files/services.js"
};
static const unsigned char signed_in_html[] = {
#embed "files/signed-in.html"
};
static const unsigned char signed_in_js[] = {
#embed "files/signed-in.js"
};
static const unsigned char style_css[] = {
#embed "files/style.css"
};
static const unsigned char time_axis_js[] = {
#embed "files/time-axis.js"
};
static const unsigned char transfer_js[] = {
#embed "files/transfer.js"
};
static const unsigned char tree_js[] = {
#embed "files/tree.js"
};
static const unsigned char verdict_js[] = {
#embed "files/verdict.js"
};
static const unsigned char versions_js[] = {
#embed "files/versions.js"
};
static const unsigned char znode_js[] = {
#embed "files/znode.js"
};
static const unsigned char client_js[] = {
#embed "../../clients/javascript/client.js"
};
static const unsigned char client_bell_js[] = {
#embed "../../clients/javascript/client/bell.js"
};
static const unsigned char client_cache_js[] = {
#embed "../../clients/javascript/client/cache.js"
};
static const unsigned char client_config_js[] = {
#embed "../../clients/javascript/client/config.js"
};
static const unsigned char client_coordination_js[] = {
#embed "../../clients/javascript/client/coordination.js"
};
static const unsigned char client_defaults_js[] = {
#embed "../../clients/javascript/client/defaults.js"
};
static const unsigned char client_error_js[] = {
#embed "../../clients/javascript/client/error.js"
};
static const unsigned char client_exchange_js[] = {
#embed "../../clients/javascript/client/exchange.js"
};
static const unsigned char client_idle_sessions_js[] = {
#embed "../../clients/javascript/client/idle-sessions.js"
};
static const unsigned char client_json_js[] = {
#embed "../../clients/javascript/client/json.js"
};
static const unsigned char client_key_slots_js[] = {
#embed "../../clients/javascript/client/key-slots.js"
};
static const unsigned char client_options_js[] = {
#embed "../../clients/javascript/client/options.js"
};
static const unsigned char client_patch_js[] = {
#embed "../../clients/javascript/client/patch.js"
};
static const unsigned char client_platform_js[] = {
#embed "../../clients/javascript/client/platform.js"
};
static const unsigned char client_reader_js[] = {
#embed "../../clients/javascript/client/reader.js"
};
static const unsigned char client_registration_js[] = {
#embed "../../clients/javascript/client/registration.js"
};
static const unsigned char client_renewal_plan_js[] = {
#embed "../../clients/javascript/client/renewal-plan.js"
};
static const unsigned char client_retries_js[] = {
#embed "../../clients/javascript/client/retries.js"
};
static const unsigned char client_semaphore_js[] = {
#embed "../../clients/javascript/client/semaphore.js"
};
static const unsigned char client_sender_js[] = {
#embed "../../clients/javascript/client/sender.js"
};
static const unsigned char client_session_js[] = {
#embed "../../clients/javascript/client/session.js"
};
static const unsigned char client_subscriptions_js[] = {
#embed "../../clients/javascript/client/subscriptions.js"
};
static const unsigned char client_time_js[] = {
#embed "../../clients/javascript/client/time.js"
};
static const unsigned char client_token_js[] = {
#embed "../../clients/javascript/client/token.js"
};
static const unsigned char recovery_md[] = {
#embed "../../docs/operations/recovery.md"
};
static const unsigned char members_md[] = {
#embed "../../docs/operations/members.md"
};
static const unsigned char disks_md[] = {
#embed "../../docs/reference/data-directory.md"
};
static const unsigned char codemirror_js[] = {
#embed "/usr/share/javascript/codemirror/lib/codemirror.js"
};
static const unsigned char codemirror_css[] = {
#embed "/usr/share/javascript/codemirror/lib/codemirror.css"
};
static const unsigned char codemirror_json_js[] = {
#embed "/usr/share/javascript/codemirror/mode/javascript/javascript.js"
};
static const unsigned char codemirror_yaml_js[] = {
#embed "/usr/share/javascript/codemirror/mode/yaml/yaml.js"
};

static const struct file files[] = {
    {"access-dialogs.js", access_dialogs_js, sizeof access_dialogs_js},
    {"access.js", access_js, sizeof access_js},
    {"acl-editor.js", acl_editor_js, sizeof acl_editor_js},
    {"acl.js", acl_js, sizeof acl_js},
    {"api.js", api_js, sizeof api_js},
    {"banners.js", banners_js, sizeof banners_js},
    {"chart.js", chart_js, sizeof chart_js},
    {"clients.js", clients_js, sizeof clients_js},
    {"code-flow.js", code_flow_js, sizeof code_flow_js},
    {"contents.js", contents_js, sizeof contents_js},
    {"curl-example.js", curl_example_js, sizeof curl_example_js},
    {"curl.js", curl_js, sizeof curl_js},
    {"deletion.js", deletion_js, sizeof deletion_js},
    {"diff.js", diff_js, sizeof diff_js},
    {"digest.js", digest_js, sizeof digest_js},
    {"document-review.js", document_review_js, sizeof document_review_js},
    {"documents.js", documents_js, sizeof documents_js},
    {"dom.js", dom_js, sizeof dom_js},
    {"editor.js", editor_js, sizeof editor_js},
    {"ensemble.css", ensemble_css, sizeof ensemble_css},
    {"ensemble.js", ensemble_js, sizeof ensemble_js},
    {"explorer.js", explorer_js, sizeof explorer_js},
    {"folders.js", folders_js, sizeof folders_js},
    {"format.js", format_js, sizeof format_js},
    {"help.js", help_js, sizeof help_js},
    {"history-pages.js", history_pages_js, sizeof history_pages_js},
    {"history.js", history_js, sizeof history_js},
    {"icon.svg", icon_svg, sizeof icon_svg},
    {"index.html", index_html, sizeof index_html},
    {"inline-editor.js", inline_editor_js, sizeof inline_editor_js},
    {"invisible.js", invisible_js, sizeof invisible_js},
    {"issuers.js", issuers_js, sizeof issuers_js},
    {"keys.js", keys_js, sizeof keys_js},
    {"lanes.js", lanes_js, sizeof lanes_js},
    {"last-hour.js", last_hour_js, sizeof last_hour_js},
    {"live.js", live_js, sizeof live_js},
    {"login-code.js", login_code_js, sizeof login_code_js},
    {"lost-writes.js", lost_writes_js, sizeof lost_writes_js},
    {"main.js", main_js, sizeof main_js},
    {"manual-links.js", manual_links_js, sizeof manual_links_js},
    {"manual-search.js", manual_search_js, sizeof manual_search_js},
    {"manual.js", manual_js, sizeof manual_js},
    {"markdown.js", markdown_js, sizeof markdown_js},
    {"mask.js", mask_js, sizeof mask_js},
    {"member-card.js", member_card_js, sizeof member_card_js},
    {"menu.js", menu_js, sizeof menu_js},
    {"message.js", message_js, sizeof message_js},
    {"notes.js", notes_js, sizeof notes_js},
    {"page-head.js", page_head_js, sizeof page_head_js},
    {"paths.js", paths_js, sizeof paths_js},
    {"permissions.js", permissions_js, sizeof permissions_js},
    {"prose.js", prose_js, sizeof prose_js},
    {"proxy-check.js", proxy_check_js, sizeof proxy_check_js},
    {"public.js", public_js, sizeof public_js},
    {"quota.js", quota_js, sizeof quota_js},
    {"rebase.js", rebase_js, sizeof rebase_js},
    {"recovery.js", recovery_js, sizeof recovery_js},
    {"reference.js", reference_js, sizeof reference_js},
    {"rollback-plan.js", rollback_plan_js, sizeof rollback_plan_js},
    {"rollback-preview.js", rollback_preview_js, sizeof rollback_preview_js},
    {"rollback.js", rollback_js, sizeof rollback_js},
    {"search.js", search_js, sizeof search_js},
    {"services.js", services_js, sizeof services_js},
    {"signed-in.html", signed_in_html, sizeof signed_in_html},
    {"signed-in.js", signed_in_js, sizeof signed_in_js},
    {"style.css", style_css, sizeof style_css},
    {"time-axis.js", time_axis_js, sizeof time_axis_js},
    {"transfer.js", transfer_js, sizeof transfer_js},
    {"tree.js", tree_js, sizeof tree_js},
    {"verdict.js", verdict_js, sizeof verdict_js},
    {"versions.js", versions_js, sizeof versions_js},
    {"znode.js", znode_js, sizeof znode_js},
    {"/client.js", client_js, sizeof client_js},
    {"/client/bell.js", client_bell_js, sizeof client_bell_js},
    {"/client/cache.js", client_cache_js, sizeof client_cache_js},
    {"/client/config.js", client_config_js, sizeof client_config_js},
    {"/client/coordination.js", client_coordination_js, sizeof client_coordination_js},
    {"/client/defaults.js", client_defaults_js, sizeof client_defaults_js},
    {"/client/error.js", client_error_js, sizeof client_error_js},
    {"/client/exchange.js", client_exchange_js, sizeof client_exchange_js},
    {"/client/idle-sessions.js", client_idle_sessions_js, sizeof client_idle_sessions_js},
    {"/client/json.js", client_json_js, sizeof client_json_js},
    {"/client/key-slots.js", client_key_slots_js, sizeof client_key_slots_js},
    {"/client/options.js", client_options_js, sizeof client_options_js},
    {"/client/patch.js", client_patch_js, sizeof client_patch_js},
    {"/client/platform.js", client_platform_js, sizeof client_platform_js},
    {"/client/reader.js", client_reader_js, sizeof client_reader_js},
    {"/client/registration.js", client_registration_js, sizeof client_registration_js},
    {"/client/renewal-plan.js", client_renewal_plan_js, sizeof client_renewal_plan_js},
    {"/client/retries.js", client_retries_js, sizeof client_retries_js},
    {"/client/semaphore.js", client_semaphore_js, sizeof client_semaphore_js},
    {"/client/sender.js", client_sender_js, sizeof client_sender_js},
    {"/client/session.js", client_session_js, sizeof client_session_js},
    {"/client/subscriptions.js", client_subscriptions_js, sizeof client_subscriptions_js},
    {"/client/time.js", client_time_js, sizeof client_time_js},
    {"/client/token.js", client_token_js, sizeof client_token_js},
    {"recovery.md", recovery_md, sizeof recovery_md},
    {"members.md", members_md, sizeof members_md},
    {"disks.md", disks_md, sizeof disks_md},
    {"codemirror.js", codemirror_js, sizeof codemirror_js},
    {"codemirror.css", codemirror_css, sizeof codemirror_css},
    {"codemirror-json.js", codemirror_json_js, sizeof codemirror_json_js},
    {"codemirror-yaml.js", codemirror_yaml_js, sizeof codemirror_yaml_js},
    {"manual.md", manual_md, sizeof manual_md},
};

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
'\f','d','o','c','s','/','g','u','i','d','e','s','/','d','e','p','l','o','y','m','e','n','t','s','.','m','d','\n',
#embed "../../docs/guides/deployments.md" suffix(,)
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
'\f','d','o','c','s','/','g','u','i','d','e','s','/','p','r','o','x','y','.','m','d','\n',
#embed "../../docs/guides/proxy.md" suffix(,)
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
'\f','d','o','c','s','/','o','p','e','r','a','t','i','o','n','s','/','r','e','g','i','o','n','s','.','m','d','\n',
#embed "../../docs/operations/regions.md" suffix(,)
'\f','d','o','c','s','/','o','p','e','r','a','t','i','o','n','s','/','s','e','c','u','r','i','t','y','.','m','d','\n',
#embed "../../docs/operations/security.md" suffix(,)
'\f','d','o','c','s','/','o','p','e','r','a','t','i','o','n','s','/','s','i','z','i','n','g','.','m','d','\n',
#embed "../../docs/operations/sizing.md" suffix(,)
'\f','d','o','c','s','/','o','p','e','r','a','t','i','o','n','s','/','u','p','g','r','a','d','i','n','g','.','m','d','\n',
#embed "../../docs/operations/upgrading.md" suffix(,)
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
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','c','o','m','m','a','n','d','s','.','m','d','\n',
#embed "../../docs/reference/commands.md" suffix(,)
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
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','.','m','d','\n',
#embed "../../docs/reference/http.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','/','a','c','c','e','s','s','.','m','d','\n',
#embed "../../docs/reference/http/access.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','/','b','a','c','k','u','p','.','m','d','\n',
#embed "../../docs/reference/http/backup.md" suffix(,)
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','h','t','t','p','/','c','l','u','s','t','e','r','.','m','d','\n',
#embed "../../docs/reference/http/cluster.md" suffix(,)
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
'\f','d','o','c','s','/','r','e','f','e','r','e','n','c','e','/','v','a','l','u','e','s','.','m','d','\n',
#embed "../../docs/reference/values.md" suffix(,)
'\f','c','l','i','e','n','t','s','/','j','a','v','a','s','c','r','i','p','t','/','R','E','A','D','M','E','.','m','d','\n',
#embed "../../clients/javascript/README.md" suffix(,)
'\f','c','l','i','e','n','t','s','/','p','y','t','h','o','n','/','R','E','A','D','M','E','.','m','d','\n',
#embed "../../clients/python/README.md" suffix(,)
'\f','S','o','u','r','c','e','s','/','C','l','i','e','n','t','/','A','v','i','a','r','y','C','l','i','e','n','t','/','R','E','A','D','M','E','.','m','d','\n',
#embed "../../Sources/Client/AviaryClient/README.md" suffix(,)
'\f','C','H','A','N','G','E','L','O','G','.','m','d','\n',
#embed "../../CHANGELOG.md" suffix(,)
};

static const unsigned char file_access_dialogs_js[] = {
#embed "files/access-dialogs.js"
};
static const unsigned char file_access_js[] = {
#embed "files/access.js"
};
static const unsigned char file_acl_editor_js[] = {
#embed "files/acl-editor.js"
};
static const unsigned char file_acl_js[] = {
#embed "files/acl.js"
};
static const unsigned char file_api_js[] = {
#embed "files/api.js"
};
static const unsigned char file_banners_js[] = {
#embed "files/banners.js"
};
static const unsigned char file_change_marks_js[] = {
#embed "files/change-marks.js"
};
static const unsigned char file_chart_js[] = {
#embed "files/chart.js"
};
static const unsigned char file_clients_js[] = {
#embed "files/clients.js"
};
static const unsigned char file_code_flow_js[] = {
#embed "files/code-flow.js"
};
static const unsigned char file_contents_js[] = {
#embed "files/contents.js"
};
static const unsigned char file_curl_example_js[] = {
#embed "files/curl-example.js"
};
static const unsigned char file_curl_js[] = {
#embed "files/curl.js"
};
static const unsigned char file_deletion_js[] = {
#embed "files/deletion.js"
};
static const unsigned char file_diff_js[] = {
#embed "files/diff.js"
};
static const unsigned char file_digest_js[] = {
#embed "files/digest.js"
};
static const unsigned char file_document_review_js[] = {
#embed "files/document-review.js"
};
static const unsigned char file_documents_js[] = {
#embed "files/documents.js"
};
static const unsigned char file_dom_js[] = {
#embed "files/dom.js"
};
static const unsigned char file_editor_js[] = {
#embed "files/editor.js"
};
static const unsigned char file_ensemble_css[] = {
#embed "files/ensemble.css"
};
static const unsigned char file_ensemble_js[] = {
#embed "files/ensemble.js"
};
static const unsigned char file_event_list_js[] = {
#embed "files/event-list.js"
};
static const unsigned char file_explorer_js[] = {
#embed "files/explorer.js"
};
static const unsigned char file_folders_js[] = {
#embed "files/folders.js"
};
static const unsigned char file_format_js[] = {
#embed "files/format.js"
};
static const unsigned char file_help_js[] = {
#embed "files/help.js"
};
static const unsigned char file_history_pages_js[] = {
#embed "files/history-pages.js"
};
static const unsigned char file_history_js[] = {
#embed "files/history.js"
};
static const unsigned char file_icon_svg[] = {
#embed "files/icon.svg"
};
static const unsigned char file_index_html[] = {
#embed "files/index.html"
};
static const unsigned char file_inline_editor_js[] = {
#embed "files/inline-editor.js"
};
static const unsigned char file_invisible_js[] = {
#embed "files/invisible.js"
};
static const unsigned char file_issuers_js[] = {
#embed "files/issuers.js"
};
static const unsigned char file_keys_js[] = {
#embed "files/keys.js"
};
static const unsigned char file_lanes_js[] = {
#embed "files/lanes.js"
};
static const unsigned char file_live_js[] = {
#embed "files/live.js"
};
static const unsigned char file_login_code_js[] = {
#embed "files/login-code.js"
};
static const unsigned char file_lost_writes_js[] = {
#embed "files/lost-writes.js"
};
static const unsigned char file_main_js[] = {
#embed "files/main.js"
};
static const unsigned char file_manual_links_js[] = {
#embed "files/manual-links.js"
};
static const unsigned char file_manual_search_js[] = {
#embed "files/manual-search.js"
};
static const unsigned char file_manual_js[] = {
#embed "files/manual.js"
};
static const unsigned char file_markdown_js[] = {
#embed "files/markdown.js"
};
static const unsigned char file_mask_js[] = {
#embed "files/mask.js"
};
static const unsigned char file_member_card_js[] = {
#embed "files/member-card.js"
};
static const unsigned char file_menu_js[] = {
#embed "files/menu.js"
};
static const unsigned char file_message_js[] = {
#embed "files/message.js"
};
static const unsigned char file_notes_js[] = {
#embed "files/notes.js"
};
static const unsigned char file_page_head_js[] = {
#embed "files/page-head.js"
};
static const unsigned char file_paths_js[] = {
#embed "files/paths.js"
};
static const unsigned char file_permissions_js[] = {
#embed "files/permissions.js"
};
static const unsigned char file_prose_js[] = {
#embed "files/prose.js"
};
static const unsigned char file_proxy_check_js[] = {
#embed "files/proxy-check.js"
};
static const unsigned char file_public_js[] = {
#embed "files/public.js"
};
static const unsigned char file_quota_js[] = {
#embed "files/quota.js"
};
static const unsigned char file_rebase_js[] = {
#embed "files/rebase.js"
};
static const unsigned char file_recovery_js[] = {
#embed "files/recovery.js"
};
static const unsigned char file_reference_js[] = {
#embed "files/reference.js"
};
static const unsigned char file_rollback_plan_js[] = {
#embed "files/rollback-plan.js"
};
static const unsigned char file_rollback_preview_js[] = {
#embed "files/rollback-preview.js"
};
static const unsigned char file_rollback_js[] = {
#embed "files/rollback.js"
};
static const unsigned char file_search_js[] = {
#embed "files/search.js"
};
static const unsigned char file_services_js[] = {
#embed "files/services.js"
};
static const unsigned char file_signed_in_html[] = {
#embed "files/signed-in.html"
};
static const unsigned char file_signed_in_js[] = {
#embed "files/signed-in.js"
};
static const unsigned char file_style_css[] = {
#embed "files/style.css"
};
static const unsigned char file_time_axis_js[] = {
#embed "files/time-axis.js"
};
static const unsigned char file_timeline_js[] = {
#embed "files/timeline.js"
};
static const unsigned char file_transfer_js[] = {
#embed "files/transfer.js"
};
static const unsigned char file_tree_js[] = {
#embed "files/tree.js"
};
static const unsigned char file_verdict_js[] = {
#embed "files/verdict.js"
};
static const unsigned char file_versions_js[] = {
#embed "files/versions.js"
};
static const unsigned char file_znode_js[] = {
#embed "files/znode.js"
};
static const unsigned char file_client_js[] = {
#embed "../../clients/javascript/client.js"
};
static const unsigned char file_client_bell_js[] = {
#embed "../../clients/javascript/client/bell.js"
};
static const unsigned char file_client_cache_js[] = {
#embed "../../clients/javascript/client/cache.js"
};
static const unsigned char file_client_config_js[] = {
#embed "../../clients/javascript/client/config.js"
};
static const unsigned char file_client_coordination_js[] = {
#embed "../../clients/javascript/client/coordination.js"
};
static const unsigned char file_client_defaults_js[] = {
#embed "../../clients/javascript/client/defaults.js"
};
static const unsigned char file_client_error_js[] = {
#embed "../../clients/javascript/client/error.js"
};
static const unsigned char file_client_exchange_js[] = {
#embed "../../clients/javascript/client/exchange.js"
};
static const unsigned char file_client_idle_sessions_js[] = {
#embed "../../clients/javascript/client/idle-sessions.js"
};
static const unsigned char file_client_json_js[] = {
#embed "../../clients/javascript/client/json.js"
};
static const unsigned char file_client_key_slots_js[] = {
#embed "../../clients/javascript/client/key-slots.js"
};
static const unsigned char file_client_known_nodes_js[] = {
#embed "../../clients/javascript/client/known-nodes.js"
};
static const unsigned char file_client_options_js[] = {
#embed "../../clients/javascript/client/options.js"
};
static const unsigned char file_client_patch_js[] = {
#embed "../../clients/javascript/client/patch.js"
};
static const unsigned char file_client_platform_js[] = {
#embed "../../clients/javascript/client/platform.js"
};
static const unsigned char file_client_reader_js[] = {
#embed "../../clients/javascript/client/reader.js"
};
static const unsigned char file_client_registration_js[] = {
#embed "../../clients/javascript/client/registration.js"
};
static const unsigned char file_client_renewal_plan_js[] = {
#embed "../../clients/javascript/client/renewal-plan.js"
};
static const unsigned char file_client_retries_js[] = {
#embed "../../clients/javascript/client/retries.js"
};
static const unsigned char file_client_semaphore_js[] = {
#embed "../../clients/javascript/client/semaphore.js"
};
static const unsigned char file_client_sender_js[] = {
#embed "../../clients/javascript/client/sender.js"
};
static const unsigned char file_client_session_js[] = {
#embed "../../clients/javascript/client/session.js"
};
static const unsigned char file_client_subscriptions_js[] = {
#embed "../../clients/javascript/client/subscriptions.js"
};
static const unsigned char file_client_time_js[] = {
#embed "../../clients/javascript/client/time.js"
};
static const unsigned char file_client_token_js[] = {
#embed "../../clients/javascript/client/token.js"
};
static const unsigned char file_client_transport_js[] = {
#embed "../../clients/javascript/client/transport.js"
};
static const unsigned char file_client_znode_js[] = {
#embed "../../clients/javascript/client/znode.js"
};
static const unsigned char file_codemirror_js[] = {
#embed "/usr/share/javascript/codemirror/lib/codemirror.js"
};
static const unsigned char file_codemirror_css[] = {
#embed "/usr/share/javascript/codemirror/lib/codemirror.css"
};
static const unsigned char file_codemirror_json_js[] = {
#embed "/usr/share/javascript/codemirror/mode/javascript/javascript.js"
};
static const unsigned char file_codemirror_yaml_js[] = {
#embed "/usr/share/javascript/codemirror/mode/yaml/yaml.js"
};

static const struct file files[] = {
    {"access-dialogs.js", file_access_dialogs_js, sizeof file_access_dialogs_js},
    {"access.js", file_access_js, sizeof file_access_js},
    {"acl-editor.js", file_acl_editor_js, sizeof file_acl_editor_js},
    {"acl.js", file_acl_js, sizeof file_acl_js},
    {"api.js", file_api_js, sizeof file_api_js},
    {"banners.js", file_banners_js, sizeof file_banners_js},
    {"change-marks.js", file_change_marks_js, sizeof file_change_marks_js},
    {"chart.js", file_chart_js, sizeof file_chart_js},
    {"clients.js", file_clients_js, sizeof file_clients_js},
    {"code-flow.js", file_code_flow_js, sizeof file_code_flow_js},
    {"contents.js", file_contents_js, sizeof file_contents_js},
    {"curl-example.js", file_curl_example_js, sizeof file_curl_example_js},
    {"curl.js", file_curl_js, sizeof file_curl_js},
    {"deletion.js", file_deletion_js, sizeof file_deletion_js},
    {"diff.js", file_diff_js, sizeof file_diff_js},
    {"digest.js", file_digest_js, sizeof file_digest_js},
    {"document-review.js", file_document_review_js, sizeof file_document_review_js},
    {"documents.js", file_documents_js, sizeof file_documents_js},
    {"dom.js", file_dom_js, sizeof file_dom_js},
    {"editor.js", file_editor_js, sizeof file_editor_js},
    {"ensemble.css", file_ensemble_css, sizeof file_ensemble_css},
    {"ensemble.js", file_ensemble_js, sizeof file_ensemble_js},
    {"event-list.js", file_event_list_js, sizeof file_event_list_js},
    {"explorer.js", file_explorer_js, sizeof file_explorer_js},
    {"folders.js", file_folders_js, sizeof file_folders_js},
    {"format.js", file_format_js, sizeof file_format_js},
    {"help.js", file_help_js, sizeof file_help_js},
    {"history-pages.js", file_history_pages_js, sizeof file_history_pages_js},
    {"history.js", file_history_js, sizeof file_history_js},
    {"icon.svg", file_icon_svg, sizeof file_icon_svg},
    {"index.html", file_index_html, sizeof file_index_html},
    {"inline-editor.js", file_inline_editor_js, sizeof file_inline_editor_js},
    {"invisible.js", file_invisible_js, sizeof file_invisible_js},
    {"issuers.js", file_issuers_js, sizeof file_issuers_js},
    {"keys.js", file_keys_js, sizeof file_keys_js},
    {"lanes.js", file_lanes_js, sizeof file_lanes_js},
    {"live.js", file_live_js, sizeof file_live_js},
    {"login-code.js", file_login_code_js, sizeof file_login_code_js},
    {"lost-writes.js", file_lost_writes_js, sizeof file_lost_writes_js},
    {"main.js", file_main_js, sizeof file_main_js},
    {"manual-links.js", file_manual_links_js, sizeof file_manual_links_js},
    {"manual-search.js", file_manual_search_js, sizeof file_manual_search_js},
    {"manual.js", file_manual_js, sizeof file_manual_js},
    {"markdown.js", file_markdown_js, sizeof file_markdown_js},
    {"mask.js", file_mask_js, sizeof file_mask_js},
    {"member-card.js", file_member_card_js, sizeof file_member_card_js},
    {"menu.js", file_menu_js, sizeof file_menu_js},
    {"message.js", file_message_js, sizeof file_message_js},
    {"notes.js", file_notes_js, sizeof file_notes_js},
    {"page-head.js", file_page_head_js, sizeof file_page_head_js},
    {"paths.js", file_paths_js, sizeof file_paths_js},
    {"permissions.js", file_permissions_js, sizeof file_permissions_js},
    {"prose.js", file_prose_js, sizeof file_prose_js},
    {"proxy-check.js", file_proxy_check_js, sizeof file_proxy_check_js},
    {"public.js", file_public_js, sizeof file_public_js},
    {"quota.js", file_quota_js, sizeof file_quota_js},
    {"rebase.js", file_rebase_js, sizeof file_rebase_js},
    {"recovery.js", file_recovery_js, sizeof file_recovery_js},
    {"reference.js", file_reference_js, sizeof file_reference_js},
    {"rollback-plan.js", file_rollback_plan_js, sizeof file_rollback_plan_js},
    {"rollback-preview.js", file_rollback_preview_js, sizeof file_rollback_preview_js},
    {"rollback.js", file_rollback_js, sizeof file_rollback_js},
    {"search.js", file_search_js, sizeof file_search_js},
    {"services.js", file_services_js, sizeof file_services_js},
    {"signed-in.html", file_signed_in_html, sizeof file_signed_in_html},
    {"signed-in.js", file_signed_in_js, sizeof file_signed_in_js},
    {"style.css", file_style_css, sizeof file_style_css},
    {"time-axis.js", file_time_axis_js, sizeof file_time_axis_js},
    {"timeline.js", file_timeline_js, sizeof file_timeline_js},
    {"transfer.js", file_transfer_js, sizeof file_transfer_js},
    {"tree.js", file_tree_js, sizeof file_tree_js},
    {"verdict.js", file_verdict_js, sizeof file_verdict_js},
    {"versions.js", file_versions_js, sizeof file_versions_js},
    {"znode.js", file_znode_js, sizeof file_znode_js},
    {"/client.js", file_client_js, sizeof file_client_js},
    {"/client/bell.js", file_client_bell_js, sizeof file_client_bell_js},
    {"/client/cache.js", file_client_cache_js, sizeof file_client_cache_js},
    {"/client/config.js", file_client_config_js, sizeof file_client_config_js},
    {"/client/coordination.js", file_client_coordination_js, sizeof file_client_coordination_js},
    {"/client/defaults.js", file_client_defaults_js, sizeof file_client_defaults_js},
    {"/client/error.js", file_client_error_js, sizeof file_client_error_js},
    {"/client/exchange.js", file_client_exchange_js, sizeof file_client_exchange_js},
    {"/client/idle-sessions.js", file_client_idle_sessions_js, sizeof file_client_idle_sessions_js},
    {"/client/json.js", file_client_json_js, sizeof file_client_json_js},
    {"/client/key-slots.js", file_client_key_slots_js, sizeof file_client_key_slots_js},
    {"/client/known-nodes.js", file_client_known_nodes_js, sizeof file_client_known_nodes_js},
    {"/client/options.js", file_client_options_js, sizeof file_client_options_js},
    {"/client/patch.js", file_client_patch_js, sizeof file_client_patch_js},
    {"/client/platform.js", file_client_platform_js, sizeof file_client_platform_js},
    {"/client/reader.js", file_client_reader_js, sizeof file_client_reader_js},
    {"/client/registration.js", file_client_registration_js, sizeof file_client_registration_js},
    {"/client/renewal-plan.js", file_client_renewal_plan_js, sizeof file_client_renewal_plan_js},
    {"/client/retries.js", file_client_retries_js, sizeof file_client_retries_js},
    {"/client/semaphore.js", file_client_semaphore_js, sizeof file_client_semaphore_js},
    {"/client/sender.js", file_client_sender_js, sizeof file_client_sender_js},
    {"/client/session.js", file_client_session_js, sizeof file_client_session_js},
    {"/client/subscriptions.js", file_client_subscriptions_js, sizeof file_client_subscriptions_js},
    {"/client/time.js", file_client_time_js, sizeof file_client_time_js},
    {"/client/token.js", file_client_token_js, sizeof file_client_token_js},
    {"/client/transport.js", file_client_transport_js, sizeof file_client_transport_js},
    {"/client/znode.js", file_client_znode_js, sizeof file_client_znode_js},
    {"codemirror.js", file_codemirror_js, sizeof file_codemirror_js},
    {"codemirror.css", file_codemirror_css, sizeof file_codemirror_css},
    {"codemirror-json.js", file_codemirror_json_js, sizeof file_codemirror_json_js},
    {"codemirror-yaml.js", file_codemirror_yaml_js, sizeof file_codemirror_yaml_js},
    {"manual.md", manual_md, sizeof manual_md},
};

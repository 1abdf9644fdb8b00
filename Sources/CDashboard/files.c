#pragma clang diagnostic ignored "-Wc23-extensions"
#include "CDashboard.h"

#include <string.h>

static const unsigned char index_html[] = {
#embed "files/index.html"
};
static const unsigned char style_css[] = {
#embed "files/style.css"
};
static const unsigned char icon_svg[] = {
#embed "files/icon.svg"
};
static const unsigned char main_js[] = {
#embed "files/main.js"
};
static const unsigned char api_js[] = {
#embed "files/api.js"
};
static const unsigned char dom_js[] = {
#embed "files/dom.js"
};
static const unsigned char format_js[] = {
#embed "files/format.js"
};
static const unsigned char chart_js[] = {
#embed "files/chart.js"
};
static const unsigned char ensemble_js[] = {
#embed "files/ensemble.js"
};
static const unsigned char tree_js[] = {
#embed "files/tree.js"
};
static const unsigned char znode_js[] = {
#embed "files/znode.js"
};
static const unsigned char history_js[] = {
#embed "files/history.js"
};
static const unsigned char diff_js[] = {
#embed "files/diff.js"
};
static const unsigned char live_js[] = {
#embed "files/live.js"
};
static const unsigned char recovery_js[] = {
#embed "files/recovery.js"
};

static const struct {
    const char *name;
    const unsigned char *content;
    size_t size;
} files[] = {
    {"index.html", index_html, sizeof index_html},
    {"style.css", style_css, sizeof style_css},
    {"icon.svg", icon_svg, sizeof icon_svg},
    {"main.js", main_js, sizeof main_js},
    {"api.js", api_js, sizeof api_js},
    {"dom.js", dom_js, sizeof dom_js},
    {"format.js", format_js, sizeof format_js},
    {"chart.js", chart_js, sizeof chart_js},
    {"ensemble.js", ensemble_js, sizeof ensemble_js},
    {"tree.js", tree_js, sizeof tree_js},
    {"znode.js", znode_js, sizeof znode_js},
    {"history.js", history_js, sizeof history_js},
    {"diff.js", diff_js, sizeof diff_js},
    {"live.js", live_js, sizeof live_js},
    {"recovery.js", recovery_js, sizeof recovery_js},
};

const unsigned char *aviary_dashboard_file(const char *name, size_t *size) {
    for (size_t index = 0; index < sizeof files / sizeof *files; index++) {
        if (strcmp(files[index].name, name) != 0) continue;
        *size = files[index].size;
        return files[index].content;
    }
    return NULL;
}

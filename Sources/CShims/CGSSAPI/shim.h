#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>

/// Gets the keys of one principal from a keytab, or those of all if `principal` is null. The
/// library's constants are mutable variables, which Swift refuses to read.
static inline OM_uint32 CGSSAPIAcquire(
    OM_uint32 *minor, const char *principal, const char *keytab, const char *replays,
    gss_cred_id_t *keys) {
    gss_name_t name = GSS_C_NO_NAME;
    if (principal != 0) {
        gss_buffer_desc text = {__builtin_strlen(principal), (void *)principal};
        OM_uint32 major = gss_import_name(minor, &text, GSS_KRB5_NT_PRINCIPAL_NAME, &name);
        if (major != GSS_S_COMPLETE) return major;
    }
    gss_key_value_element_desc elements[] = {{"keytab", keytab}, {"rcache", replays}};
    gss_key_value_set_desc store = {2, elements};
    gss_OID_set_desc mechanisms = {1, gss_mech_krb5};
    OM_uint32 ignored, major = gss_acquire_cred_from(
        minor, name, GSS_C_INDEFINITE, &mechanisms, GSS_C_ACCEPT, &store, keys, 0, 0);
    gss_release_name(&ignored, &name);
    return major;
}

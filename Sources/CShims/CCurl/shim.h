#include <curl/curl.h>

// Swift cannot call functions with a variable number of arguments.

static inline CURLcode aviary_curl_set_number(CURL *handle, CURLoption option, long value) {
    return curl_easy_setopt(handle, option, value);
}

static inline CURLcode aviary_curl_set_pointer(CURL *handle, CURLoption option, const void *value) {
    return curl_easy_setopt(handle, option, value);
}

static inline CURLcode aviary_curl_set_receiver(CURL *handle, CURLoption option,
                                                curl_write_callback value) {
    return curl_easy_setopt(handle, option, value);
}

static inline CURLcode aviary_curl_set_before_request(CURL *handle, curl_prereq_callback value) {
    return curl_easy_setopt(handle, CURLOPT_PREREQFUNCTION, value);
}

static inline long aviary_curl_get_number(CURL *handle, CURLINFO info) {
    long value = 0;
    curl_easy_getinfo(handle, info, &value);
    return value;
}

static inline CURLcode aviary_curl_result(const CURLMsg *message) { return message->data.result; }

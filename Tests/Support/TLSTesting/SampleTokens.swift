/// Two JWTs that PyJWT has signed, with the claims `{"iss":"https://id","aud":"us","sub":"ann","exp":2000}`.
package enum SampleTokens {
    package static let keys: String = """
        {"keys":[{"kty":"RSA","key_ops":["verify"],"n":"tmmvRnWAKPU0pNSkGxVh9HWYr9WuOtOXiddiieE3\
        QXCsSQq_ojZg3oBAM5x9QVYgmzxK5JS1NpuZ6JrPrHYRt0Rlyj18wiWZftdpOZ_1VHow_ZlSSal2DahKvz_z2Tr6\
        fnQ6P1gXXnRx9Bmjwj46uUqQxMLmMV3uqdXyICIHYRju5qMQEfj4WGIAmNMdhysQ4Uc7exoeFHXjsiUKrVxUHZ5B\
        MPA9nEk_KdoeqeFkdKI_GPKTzgSKIZuT09ldtKKaegyhg504HwbN-x8W0HQJJuQE7t9vF_BjhJeXF81x6wC47__U\
        EpNLCJLoDcp5IN8YWQc9tQyGWNsvCRLedKxt0Q","e":"AQAB","kid":"r"},{"kty":"EC","crv":"P-256",\
        "x":"yPxFmgHlCOZVJ0INd3663YOh4LV7BNAIebsKzD8n4cg","y":"kJYQuGfC1BGpq_VnckKoAKpYJeYJHH0Z_\
        ir9qTtjY2w","kid":"e"}]}
        """
    package static let rsa: String = """
        eyJhbGciOiJSUzI1NiIsImtpZCI6InIiLCJ0eXAiOiJKV1QifQ.eyJpc3MiOiJodHRwczovL2lkIiwiYXVkIjoid\
        XMiLCJzdWIiOiJhbm4iLCJleHAiOjIwMDB9.nR0IVmUJRvKPLeUrvRQrisvIeOdyNPxbrawf7u35jx1qTPfIwy9O\
        9RnZa9bjfcdcGP7Tg4eGxMRJ6ZaCUe0ddq8bwvUFgGe5sKtoFf7sB91poUe1BDs9eQdDKzUS7zl8yenNlaex7u4T\
        Yhb8YP7tT090Msc-lbdzbDRU4XrK-u-OegXw-fJhJrE4Q7-S-A3R5W9h6QDx9I_uPhTY4CO-741wv38a2ylbSM6p\
        zoExLd_iP1gJGQ0XRZenNIPY2Al2JeZMAbAvS1V_7qww78mZqVFQlBo0ki0qgL-ZjzFRqmokMa6ranoiIN6l0ece\
        qdRba4QUGkFHHiIgGNA6Ky0RfA
        """
    /// Its `r` begins with a zero byte, and its `s` with a set bit. DER writes both in a special way.
    package static let elliptic: String = """
        eyJhbGciOiJFUzI1NiIsImtpZCI6ImUiLCJ0eXAiOiJKV1QifQ.eyJpc3MiOiJodHRwczovL2lkIiwiYXVkIjoid\
        XMiLCJzdWIiOiJhbm4iLCJleHAiOjIwMDB9.AA2PmS_BiPovQybo_i5UBjdtreaeKxNx3rsXDR7TNjX8BjQGYSuC\
        kNJxA_W0-uJLddg9eWqOjRnsr6GWTL9mdA
        """
}

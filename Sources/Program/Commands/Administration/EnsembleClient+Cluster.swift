import AviaryKit
import JSON

extension EnsembleClient {
    /// The answer to `GET /v1/cluster`. A node that has just started cannot check tokens yet, and says only
    /// `down`. Then this asks the others, and returns that answer only if none knows more.
    func clusterAnswer() async throws(AviaryError) -> Answer {
        let request = Request(.GET, "/v1/cluster")
        let first = try await send(request)
        guard try first.json()["unchecked"] != nil else { return first }
        for endpoint in endpoints {
            do {
                let other = try await only(endpoint).send(request, within: .zero)
                if try other.json()["unchecked"] == nil { return other }
            } catch  where error.kind == .unavailable {}
        }
        return first
    }

    /// The state of the cluster, with its members.
    func cluster() async throws(AviaryError) -> JSONValue {
        let cluster = try await clusterAnswer().json()
        guard cluster["unchecked"] != nil, let advice = cluster[all: "advice"].first else {
            return cluster
        }
        throw AviaryError(.unavailable, advice[cell: "problem"] + " " + advice[cell: "action"])
    }
}

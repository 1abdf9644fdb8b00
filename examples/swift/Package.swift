// swift-tools-version: 6.3
import PackageDescription

guard let url = Context.environment["AVIARY_REPOSITORY"] else {
    fatalError(
        "Set AVIARY_REPOSITORY to the Git URL of Aviary, which ends with /aviary or /aviary.git.")
}

let package = Package(
    name: "LiveConfig",
    platforms: [.macOS(.v15)],
    dependencies: [.package(url: url, branch: "main")],
    targets: [
        .executableTarget(
            name: "LiveConfig", dependencies: [.product(name: "AviaryClient", package: "aviary")])
    ]
)

import Jute
package import Replica

extension Problem {
    /// Only a plain write has the parameter `retype`.
    package init(_ change: TypeChange, offersRetype: Bool) {
        let (cause, effect): (String, String) =
            switch change.cause {
            case .misfit("boolean"):
                ("This key is a boolean, so write true or false.", "change its type")
            case .misfit(let type):
                ("This key is a \(type), and the new value is not a \(type).", "change its type")
            case .oddNumber:
                (
                    "This key is a number, and most programs would round the new one or drop its last zero. Write it in its shortest form, or as JSON in a patch of the document.",
                    "make it a string"
                )
            case .valueOfFolder:
                (
                    "This is a folder of a document. Write a key below it.",
                    "give it a value of its own"
                )
            case .keyBelowValue:
                (
                    "This key has a value, and a key below it would change its type to a folder. Delete it first.",
                    "keep the value as the folder's own"
                )
            case .noRoomForNote:
                (
                    "Programs would not read this text as a string. That needs a note in the key's folder, which you may not write, or which has a value of its own.",
                    "store it without the note"
                )
            }
        let remedy = offersRetype ? " To \(effect), add ?retype, or use `aviary set --retype`." : ""
        self.init(.wouldRetype, cause + remedy, path: change.key)
    }
}

namespace Divvy.StorageFormats;

/// <summary>What a stored value holds. <see cref="ValueKinds"/> has the word that each kind has in a name.</summary>
internal enum ValueKind : byte
{
    /// <summary>The state of an entity, or a value of a <c>ShardStore</c>.</summary>
    Application,

    /// <summary>A <c>ReceiptPage</c> for each page of a caller's slots.</summary>
    Slot,

    /// <summary>An <c>EntityReply</c> for each slot whose reply does not fit into its page.</summary>
    Reply,

    /// <summary>A <c>Receipt</c> for each <c>Once</c>.</summary>
    Once,

    /// <summary>A <see cref="StoredTimer"/> for each name. Due when it fires.</summary>
    Timer,

    /// <summary>An <see cref="Envelope"/> for each receiver's digest and position. Due when it is sent.</summary>
    Outbox,

    /// <summary>A <c>Mark</c> for each sender's digest. Due when the sender is probed.</summary>
    Mark,

    /// <summary>A <see cref="StorageFormats.Parked"/> for each identifier.</summary>
    Parked,

    /// <summary>An empty value for each parked message that an operator wants retried. Due at once.</summary>
    Retry,

    /// <summary>An event for each sequence number.</summary>
    Event,

    /// <summary>A <c>Counter</c> for the kinds <see cref="Outbox"/> and <see cref="Event"/>.</summary>
    Last,

    /// <summary>A <c>JournalPage</c> for each lane, turn and page number, and the epoch of a lane.</summary>
    Run,

    /// <summary>A new state with random values that was read, but not yet written.</summary>
    Draft,

    /// <summary>A <c>RequestRecord</c>. It has no type, and its key is the digest of the caller and the
    /// idempotency key.</summary>
    Request,

    /// <summary>A <c>JournalPage</c> of a request for each page number.</summary>
    Step,

    /// <summary>A part of a large response.</summary>
    Body,

    /// <summary>A <see cref="Message"/> for each effect (<see cref="EffectNames"/>). When the effect has ended, the
    /// message for its handler takes its place. Due when either runs.</summary>
    Effect,

    /// <summary>A <c>ChangeMark</c> for each projection. Due while the projection may lack a change.</summary>
    Change,

    /// <summary>A <see cref="FillRecord"/> for each projection. It has no type.</summary>
    Fill,

    /// <summary>A <c>CollectionRoot</c> for each collection. Its pages have names without a type.</summary>
    Items,

    /// <summary>A <c>Trash</c> for each collection that was cleared while it had pages. Due at once.</summary>
    Trash,

    /// <summary>A <see cref="BundleQueue"/> without a rest, which is due at once, and a <c>Bundle</c> for each of its
    /// positions.</summary>
    Bundle,

    /// <summary>An <c>ErasureState</c> while a deletion is incomplete. Due at once.</summary>
    Erase,

    /// <summary>A <c>Counter</c> with the Unix time until which an entity that can expire counts as used.</summary>
    Idle,

    /// <summary>A <see cref="SourceCheckpoint"/>, or the identity of the stream that uses a plain name. It has no type.
    /// </summary>
    Source,

    /// <summary>An <see cref="ArgumentPart"/>. It has no type. Due when its receiver is probed.</summary>
    Part,

    /// <summary>A <c>Counter</c> with the entity's incarnation, while work of a former one can have an outcome. Due
    /// when that is checked.</summary>
    Incarnation,

    /// <summary>A <see cref="StorageFormats.Cleanup"/>. Due at once.</summary>
    Cleanup,

    /// <summary>An <c>ItemPage</c> of a collection. It has no type.</summary>
    Page,

    /// <summary>A <c>BegunTurn</c> without a rest, which is due if the turn does not end, and the parts of a large one.
    /// </summary>
    Begun,

    /// <summary>A compact <c>Receipt</c> for each idempotency key. Its name has the type after the kind.</summary>
    KeyReceipt,
}

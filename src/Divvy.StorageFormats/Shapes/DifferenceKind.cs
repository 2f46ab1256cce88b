namespace Divvy.StorageFormats.Shapes;

/// <summary>What a <see cref="Difference"/> is about. "Lost" means that only the writer has it, and "gained" that only
/// the reader has it.</summary>
internal enum DifferenceKind
{
    OtherType,

    /// <summary>The reader's type holds only some of the values.</summary>
    Narrower,

    /// <summary>The value is of a migration's source type, but would be read without the migration.</summary>
    SkipsMigration,

    /// <summary>The reader names a member of the writer in <c>[RemovedMembers]</c>, and so drops it.</summary>
    RemovedMember,

    LostMember,
    GainedMember,
    GainedRequired,
    LostDerived,
    LostParameter,
    MovedParameter,

    /// <summary>A parameter has another name, and a new one after it could be the former one.</summary>
    UnclearParameter,

    /// <summary>An element of a tuple has another position.</summary>
    MovedElement,

    /// <summary>A derived type has another discriminator, and its former one stands for another type.</summary>
    MovedDerived,

    /// <summary>The reader gets the JSON as it is stored, with other numbers for an enum than the code has.</summary>
    RawNumbers,

    /// <summary>A member of an enum that is stored as a number.</summary>
    LostNumber,

    /// <summary>A member of an enum that is stored by its name.</summary>
    LostName,

    /// <summary>A member of an enum has another stored number.</summary>
    OtherNumber,

    /// <summary>A member is left out when it is 0, and 0 is another member of its enum.</summary>
    OtherZero,

    /// <summary>Another converter or naming policy writes the value, or what a converter sees has changed.</summary>
    OtherForm,

    /// <summary>Reading follows a rule that it did not follow in the writer's version.</summary>
    GainedRule,

    /// <summary>A member is new, but an earlier version has stored one with its name.</summary>
    ReusedName,

    /// <summary>A member was computed, and the values from before it was added lack it.</summary>
    WasComputed,

    /// <summary>A member is new, and each object gets another default for it.</summary>
    VaryingDefault,

    /// <summary>A member is new, and reading does not give it the value of its initializer.</summary>
    LostDefault,

    /// <summary>A new migration has two types that are stored alike, so no value would get it.</summary>
    UnusedMigration,

    /// <summary>A new migration would have to convert the keys of a dictionary.</summary>
    MigratedKey,

    /// <summary>The reader has the source type of the writer's migration, so it stores a value without its mark.
    /// </summary>
    DropsMark,

    /// <summary>A new migration would store values as its source type that have its target type already.</summary>
    RevertsStored,

    /// <summary>The reader gets plain JSON, in which the values of a migration have either form.</summary>
    RawMarks,

    /// <summary>The reader lacks a member of the elements of a set, so it merges those that differ only in it.
    /// </summary>
    MergedElements,

    /// <summary>A member of an enum has another number, and values may combine it with others without
    /// <c>[Flags]</c>.</summary>
    MovedBit,

    /// <summary>A member is new, and the default that stored values get cannot be written.</summary>
    UnwritableDefault,

    /// <summary>A parameter or a tuple's element is new, but another version has stored a different one at its
    /// position.</summary>
    ReusedPosition,

    /// <summary>A value would get the migration of another type, which only looks like its own.</summary>
    OtherSource,

    /// <summary>The writer moves the items of a member of the state to a collection that the reader lacks.</summary>
    MovedItems,

    /// <summary>A collection no longer takes over a member of the state, which can still have items.</summary>
    UnmovedItems,

    /// <summary>A class has got a state, and its entities with items have stored an empty object in its place.
    /// </summary>
    GainedState,

    /// <summary>A collection takes over a member of the state that may have a comparer, and compares keys exactly.
    /// </summary>
    LostComparer,

    /// <summary>A member is new, and stored extension data can have an entry with its name.</summary>
    TakenEntry,

    /// <summary>A private field is new, and nothing declares whether it is data or a cache.</summary>
    UndeclaredField,

    /// <summary>A member is new, and its constructor's parameter has no default value and is not nullable.</summary>
    MissingDefault,

    /// <summary>A property is new, and its setter has no field of its own to write.</summary>
    Forwarding,

    /// <summary>A member is new, and all stored values would get one object for it, which they can change.</summary>
    SharedDefault,
}

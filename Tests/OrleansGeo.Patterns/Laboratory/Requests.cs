namespace OrleansGeo.Patterns;

/// <summary>The kind of a request. Every row is a set of items.</summary>
public enum RequestKind
{
    /// <summary>Returns the items of a row.</summary>
    Read,

    /// <summary>Adds an item to a row.</summary>
    Add,

    /// <summary>Adds an item to a row that has none. This takes a unique name.</summary>
    Claim,

    /// <summary>Replaces the items of a row by one item.</summary>
    Set,
}

/// <summary>A request of a user. No two writes have the same item, so the item also identifies the write.</summary>
public sealed record Request(RequestKind Kind, string Key, string Item = "")
{
    public bool IsWrite => Kind != RequestKind.Read;

    /// <summary>True if this is a claim of a name that has an owner.</summary>
    public bool IsTakenIn(ImmutableSortedSet<string> row) => Kind == RequestKind.Claim && !row.IsEmpty;

    /// <summary>Returns a row after this write.</summary>
    public ImmutableSortedSet<string> ApplyTo(ImmutableSortedSet<string> row) => (Kind == RequestKind.Set ? Rows.Empty : row).Add(Item);
}

/// <summary>Creates rows.</summary>
public static class Rows
{
    public static ImmutableSortedSet<string> Empty { get; } = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    public static ImmutableSortedSet<string> Of(IEnumerable<string> items) => items.ToImmutableSortedSet(StringComparer.Ordinal);
}

/// <summary>The outcome of a request.</summary>
public enum Outcome
{
    /// <summary>The read was answered, or the write was acknowledged.</summary>
    Done,

    /// <summary>The name has an owner already. This is a correct answer, not a failure.</summary>
    Taken,

    /// <summary>The request was refused, or had no answer in time. A write may still take effect.</summary>
    Refused,
}

/// <summary>The answer to a request, with the row if it was a read.</summary>
public sealed record Answer(Outcome Outcome, ImmutableSortedSet<string> Row)
{
    public static Answer Done { get; } = new(Outcome.Done, Rows.Empty);

    public static Answer Taken { get; } = new(Outcome.Taken, Rows.Empty);

    public static Answer Refused { get; } = new(Outcome.Refused, Rows.Empty);

    /// <summary>The server that executed the request, if the asked one may have forwarded it.</summary>
    public NodeId? ExecutedBy { get; init; }

    public static Answer Found(ImmutableSortedSet<string> row) => new(Outcome.Done, row);
}

/// <summary>The answer to a health check: the requests that a server takes now.</summary>
public enum Service
{
    None,
    Reads,
    ReadsAndWrites,
}

namespace OrleansGeo.Localities;

/// <summary>The inputs of a request over rows in any region, besides its content.</summary>
/// <param name="Home">The region of new rows that name none.</param>
/// <param name="Anchor">The key beside which the record of the request is stored; null without an idempotency key.</param>
internal readonly record struct RequestOrigin(string Home, Key? Anchor)
{
    /// <summary>Test builds only: a generated value counts as new although it is derived from an idempotency key.</summary>
    public const string BugGeneratedIsNew = "partitions.generated-is-new";

    /// <summary>True if the writes come from a client, and their tables have triggers for them.</summary>
    public bool FiresTriggers { get; init; }

    /// <summary>The values that the request generates are new, so no region has to be asked whether it has them.</summary>
    public bool GeneratesNewValues => AreGeneratedValuesNew(Anchor is not null);

    /// <summary>
    /// Without an idempotency key, generated values are derived from random bits that only this attempt has used. With one they are derived
    /// from the key: the same request may have written them from another region, or before its record expired.
    /// </summary>
    public static bool AreGeneratedValuesNew(bool isNamed) => !isNamed || PlantedBug.Is(BugGeneratedIsNew);

    /// <summary>Returns a write with its <see cref="StepWrite.RandomColumns"/>, if these save a question to other regions.</summary>
    public StepWrite Complete(StepWrite write, RowWrite given) => GeneratesNewValues && write.Regional is not null
        ? write with { RandomColumns = [.. RowLayout.Of(write.Row.Table).RandomColumnsOf(given)] }
        : write;
}

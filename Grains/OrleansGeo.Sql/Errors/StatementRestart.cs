using System.Globalization;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql;

/// <summary>
/// The outcome of a statement that has had no effect, and that its session should send again in another form. It travels in the fields of
/// an error. So it passes the code that called the statement, the record of its request and other nodes, and a caller that cannot meet the
/// need has the refusal for its client.
/// </summary>
/// <param name="Needs">What the session must provide.</param>
/// <param name="Large">Null unless the statement must be a <c>LargeWrite</c>.</param>
internal sealed record StatementRestart(StatementNeeds Needs, SqlLargeWrite? Large = null)
{
    private const string NeedsFact = "needs";
    private const string UnusedFact = "unused";
    private const string Exceeded = "exceeded";
    private const string Many = "many";

    /// <summary>The number of statements before it that were not executed either.</summary>
    public int Skipped { get; init; }

    /// <summary>Returns the exception that ends a statement with some needs.</summary>
    /// <param name="needs">The needs.</param>
    /// <param name="refusal">The message for the client if the caller cannot meet them.</param>
    public static StoreFailedException For(StatementNeeds needs, string refusal) =>
        For(needs, SqlErrors.Of(new(SqlStates.FeatureNotSupported, refusal), ""));

    /// <inheritdoc cref="For(StatementNeeds, string)"/>
    public static StoreFailedException For(StatementNeeds needs, GeoError refusal) =>
        new(SqlErrors.With(refusal, NeedsFact, ((int)needs).ToString(CultureInfo.InvariantCulture)));

    /// <summary>Lets an error ask for a large write. An optional one would fit into memory, and is only faster.</summary>
    public static GeoError AsLargeWrite(GeoError error, bool isOptional) =>
        SqlErrors.With(error, SqlFacts.Size, isOptional ? Many : Exceeded);

    /// <summary>Adds <see cref="SqlLargeWrite.Unused"/> to such an error.</summary>
    public static GeoError WithUnused(GeoError error, string unused) => SqlErrors.With(error, UnusedFact, unused);

    /// <summary>Returns the error for a statement that would have to restart after an effect that cannot be undone.</summary>
    public static GeoError RefusalAfter(string effect) => SqlErrors.Of(
        SqlException.Unsupported($"restarting a statement after {effect}, for code that the node could not predict,"), "");

    /// <summary>True if an exception asks for a restart with further needs.</summary>
    public static bool HasNeeds(Exception failure) => Of((failure as StoreFailedException)?.Error) is { Large: null };

    /// <summary>Returns null unless an error asks for a restart.</summary>
    public static StatementRestart? Of(GeoError? error) => error?.Facts switch
    {
        null => null,
        var facts when facts.TryGetValue(SqlFacts.Size, out var size) => new(
            StatementNeeds.None,
            new(IsOptional: size == Many, CopyPiece: 0, HasMore: false) { Unused = facts.GetValueOrDefault(UnusedFact, "") }),
        var facts when int.TryParse(facts.GetValueOrDefault(NeedsFact), CultureInfo.InvariantCulture, out var needs) =>
            new((StatementNeeds)needs),
        _ => null,
    };

    /// <summary>Returns null unless an error asks for a large write.</summary>
    public static SqlLargeWrite? LargeWriteOf(GeoError? error) => Of(error)?.Large;
}

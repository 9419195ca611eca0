using OrleansGeo.Cli.Moving.Checking;
using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Target;

/// <summary>The objects that a move creates and copies. The move chooses them once, when it begins.</summary>
/// <param name="Schema">The source's schema at that time.</param>
/// <param name="Steps">The statements for the target, in the order of their stages.</param>
/// <param name="Tables">The tables whose rows are moved.</param>
/// <param name="Sequences">The sequences, as statements name them.</param>
/// <param name="Localities">The lines of the file of localities.</param>
/// <param name="SettingNames">The application's own settings that the objects read.</param>
/// <param name="Findings">The objects that stay behind, and the code that can fail.</param>
internal sealed record MovePlan(
    SourceSchema Schema, ImmutableArray<SchemaStep> Steps, ImmutableArray<SourceTable> Tables, ImmutableArray<string> Sequences,
    ImmutableArray<string> Localities, ImmutableArray<string> SettingNames, ImmutableArray<Finding> Findings)
{
    /// <summary>Returns the titles of the objects that stay behind.</summary>
    public ImmutableArray<string> ListLeftBehind() =>
    [
        .. Findings.Where(static finding => finding.StaysBehind)
            .SelectMany(static finding => finding.Consequences.Prepend(finding.Subject)).Distinct(StringComparer.Ordinal),
    ];
}

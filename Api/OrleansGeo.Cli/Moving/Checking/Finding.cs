using System.Text.Json.Serialization;

namespace OrleansGeo.Cli.Moving.Checking;

/// <summary>The kinds of <see cref="Finding"/>, from the most serious.</summary>
internal enum FindingKind
{
    /// <summary>No move can succeed.</summary>
    Prevents,

    /// <summary>An object would stay behind.</summary>
    DoesNotArrive,

    /// <summary>A function or trigger arrives, but some of its calls would fail.</summary>
    CanFail,

    /// <summary>A table is copied while the writes are stopped.</summary>
    IsNotFollowed,

    /// <summary>The source can lose the slot.</summary>
    CanInterrupt,

    /// <summary>The application may notice a difference.</summary>
    Differs,

    /// <summary>The user leaves an object out.</summary>
    IsLeftOut,

    /// <summary>The target gets a setting of the source.</summary>
    IsSet,
}

/// <summary>Something that a user should know before a move.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Subject">What it is about. For an object, this is the name for <c>--leave-out</c>.</param>
/// <param name="Reason">What is wrong; null if the kind says all.</param>
/// <param name="Fix">What the user can do, or null.</param>
internal sealed record Finding(FindingKind Kind, string Subject, string? Reason = null, string? Fix = null)
{
    /// <summary>The titles of the objects that stay behind only because the subject does.</summary>
    public ImmutableArray<string> Consequences { get; init; } = [];

    /// <summary>True if the subject is an object that the target does not get.</summary>
    [JsonIgnore]
    public bool StaysBehind => Kind is FindingKind.DoesNotArrive or FindingKind.IsLeftOut;

    /// <summary>Returns the lines that list findings by their kinds. Those with one reason, or with one fix, are listed together.</summary>
    public static IEnumerable<string> Describe(IEnumerable<Finding> findings) =>
        findings.GroupBy(static finding => finding.Kind).OrderBy(static kind => kind.Key).SelectMany(static kind => kind
            .GroupBy(static finding => finding.Fix, StringComparer.Ordinal)
            .SelectMany(static fix => fix.GroupBy(static finding => finding.Reason ?? finding.Subject, StringComparer.Ordinal)
                .SelectMany(static alike => DescribeAlike([.. alike]))
                .Concat(fix.Key is null ? [] : [$"    fix: {fix.Key}"]))
            .Prepend(HeadingOf(kind.Key))
            .Append(""));

    private static IEnumerable<string> DescribeAlike(List<Finding> findings)
    {
        var first = findings[0];
        yield return first.Reason is null ? $"  {first.Subject}" : $"  {first.Subject}: {first.Reason}";
        foreach (var subject in findings.Select(static finding => finding.Subject).Distinct(StringComparer.Ordinal).Skip(1))
        {
            yield return $"    likewise: {subject}";
        }

        if (findings.SelectMany(static finding => finding.Consequences).Distinct(StringComparer.Ordinal).ToList() is [_, ..] consequences)
        {
            yield return $"    therefore also: {AmountText.Some(consequences)}";
        }
    }

    private static string HeadingOf(FindingKind kind) => kind switch
    {
        FindingKind.Prevents => "These prevent the move:",
        FindingKind.DoesNotArrive => "These objects would not arrive:",
        FindingKind.CanFail => "These functions and triggers can fail on OrleansGeo:",
        FindingKind.IsNotFollowed => "The changes of these tables cannot be followed, so they are copied while the writes are stopped:",
        FindingKind.CanInterrupt => "These can cost the move its slot. It then compares all tables, and copies those that differ:",
        FindingKind.Differs => "These behave differently on OrleansGeo:",
        FindingKind.IsLeftOut => "These objects are left out:",
        _ => "These settings of the source become defaults of the database:",
    };
}

using OrleansGeo.Reports;

namespace OrleansGeo.Api.Views;

/// <summary>A node whose part an answer lacks. <c>reason</c> is <c>silent</c>, <c>no-answer</c> or <c>upgrade-needed</c>.</summary>
internal sealed record MissingNodeView(string Node, string Region, string Reason)
{
    /// <summary>Creates the view.</summary>
    public static MissingNodeView Of(MissingNode missing) => new(missing.Node, missing.Region, ReasonOf(missing.Gap));

    /// <summary>Returns the word for a reason.</summary>
    public static string ReasonOf(ReportGap gap) =>
        gap switch { ReportGap.Silent => "silent", ReportGap.NoAnswer => "no-answer", _ => "upgrade-needed" };
}

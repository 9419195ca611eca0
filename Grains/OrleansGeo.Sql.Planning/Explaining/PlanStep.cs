using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Explaining;

/// <summary>A fact about a step. One without a label is a whole line of the text format; the format JSON has fields instead.</summary>
internal readonly record struct PlanDetail(string? Label, string Value)
{
    public override string ToString() => Label is null ? Value : $"{Label}: {Value}";
}

/// <summary>A node of a plan as EXPLAIN shows it.</summary>
/// <param name="Node">The node; null for the heading of a subquery.</param>
/// <param name="Title">Its name, for people.</param>
/// <param name="Figures">Its estimated and its measured work.</param>
/// <param name="Details">Its conditions, keys and places.</param>
/// <param name="Inputs">The steps whose rows it takes.</param>
internal sealed record PlanStep(
    PlanNode? Node, string Title, StepFigures Figures, ImmutableArray<PlanDetail> Details, ImmutableArray<PlanStep> Inputs)
{
    /// <summary>Bounds the indentation, which would otherwise grow with the square of a plan's depth.</summary>
    private const int IndentMax = 200;

    /// <summary>Returns the lines of EXPLAIN: trees with the result at the top, and the details of each step below its title.</summary>
    public static List<string> LinesOf(IEnumerable<PlanStep> roots)
    {
        var lines = new List<string>();
        foreach (var root in roots)
        {
            root.Write(lines, indent: 0, arrow: "");
        }

        return lines;
    }

    private void Write(List<string> lines, int indent, string arrow)
    {
        PlanTraversal.CheckStack();
        lines.Add($"{new string(' ', indent)}{arrow}{Title}{Figures}");
        indent = Math.Min(indent + arrow.Length + 2, IndentMax);
        lines.AddRange(Details.Select(detail => $"{new string(' ', indent)}{detail}"));
        foreach (var input in Inputs)
        {
            input.Write(lines, indent, "-> ");
        }
    }
}

using System.Text.RegularExpressions;

namespace OrleansGeo.Tests.Api.Metrics;

/// <summary>
/// Checks the names in a Prometheus query against the list of metrics. It supports only the functions that the dashboard and the alerts
/// use.
/// </summary>
public static partial class PromQuery
{
    private static readonly HashSet<string> s_words = new(
        [
            "sum", "max", "min", "rate", "increase", "histogram_quantile", "by", "ignoring", "group_left", "label_values", "absent",
            "max_over_time",
            "label_replace", "and", "on", "or", "unless",
        ],
        StringComparer.Ordinal);

    // The labels that a scrape adds.
    private static readonly string[] s_scraped = ["instance", "job"];

    /// <summary>Returns the errors of a query.</summary>
    public static IEnumerable<string> Check(string query, IReadOnlyDictionary<string, ListedMetric> list)
    {
        var names = Name().Matches(Bare(query)).Select(static match => match.Value).Where(name => !s_words.Contains(name)).ToArray();
        var metrics = new List<ListedMetric>();
        foreach (var name in names.Where(static name => name.Contains('_', StringComparison.Ordinal)).Distinct(StringComparer.Ordinal))
        {
            if (Find(name, list) is { } metric)
            {
                metrics.Add(metric);
            }
            else
            {
                yield return $"there is no metric {name}";
            }
        }

        if (metrics.Count == 0)
        {
            yield return "the query has no metric";
        }

        foreach (var name in names.Where(static name => !name.Contains('_', StringComparison.Ordinal)))
        {
            yield return $"{name} is neither a metric nor a supported word";
        }

        foreach (Match selector in Selector().Matches(query))
        {
            var metric = Find(selector.Groups["name"].Value, list);
            foreach (Match matcher in Matcher().Matches(selector.Groups["matchers"].Value))
            {
                if (metric is not null && !LabelsOf(metric).Contains(matcher.Groups["label"].Value))
                {
                    yield return $"{metric.Name} has no label {matcher.Groups["label"].Value}";
                }
            }
        }

        // All grouped metrics must have the labels of the grouping.
        foreach (Match grouping in Grouping().Matches(query))
        {
            var grouped = MetricsIn(Argument(query, grouping.Index + grouping.Length), list).ToArray();
            foreach (var label in grouping.Groups["labels"].Value.Split(',').Select(static label => label.Trim()))
            {
                foreach (var metric in grouped.Where(metric => !LabelsOf(metric).Contains(label)))
                {
                    yield return $"{metric.Name} has no label {label}";
                }
            }
        }
    }

    /// <summary>The labels in the text of a legend or a summary.</summary>
    public static IEnumerable<string> LabelsIn(string text) =>
        Placeholder().Matches(text).Select(static match => match.Groups["label"].Value);

    /// <summary>All labels of the metrics in a query.</summary>
    public static IEnumerable<string> LabelsOf(string query, IReadOnlyDictionary<string, ListedMetric> list) =>
        MetricsIn(query, list).SelectMany(LabelsOf);

    private static IEnumerable<ListedMetric> MetricsIn(string query, IReadOnlyDictionary<string, ListedMetric> list) =>
        Name().Matches(Bare(query)).Select(match => Find(match.Value, list)).OfType<ListedMetric>();

    // The text in the parentheses at a position; the whole query if there are none.
    private static string Argument(string query, int at)
    {
        var start = at;
        while (start < query.Length && query[start] == ' ')
        {
            start++;
        }

        var depth = 0;
        for (var end = start; end < query.Length && (depth > 0 || query[end] == '('); end++)
        {
            depth += query[end] switch { '(' => 1, ')' => -1, _ => 0 };
            if (depth == 0)
            {
                return query[start..end];
            }
        }

        return query;
    }

    private static IEnumerable<string> LabelsOf(ListedMetric metric)
    {
        string[] bound = metric.Kind == "histogram" ? ["le"] : [];
        var node = MetricsList.IsOfNode(metric.Name) ? MetricsList.NodeLabels : [];
        return [.. metric.Labels, .. metric.OptionalLabels, .. bound, .. s_scraped, .. node];
    }

    // A query uses the parts of a histogram, such as its buckets. Other metrics have no parts.
    private static ListedMetric? Find(string name, IReadOnlyDictionary<string, ListedMetric> list)
    {
        if (list.TryGetValue(name, out var metric))
        {
            return metric.Kind == "histogram" ? null : metric;
        }

        return Part().Match(name) is { Success: true } part && list.TryGetValue(part.Groups["name"].Value, out metric)
            && metric.Kind == "histogram" ? metric : null;
    }

    // Removes braces, brackets, quotes with their content, groupings and numbers.
    private static string Bare(string query) => Matching().Replace(
        Grouping().Replace(Label().Replace(Text().Replace(Window().Replace(Braces().Replace(query, ""), ""), ""), "$1"), " "), " ");

    [GeneratedRegex("\"[^\"]*\"")]
    private static partial Regex Text();

    [GeneratedRegex(@"\bon ?\([^)]*\)")]
    private static partial Regex Matching();

    [GeneratedRegex(@"\{[^}]*\}")]
    private static partial Regex Braces();

    [GeneratedRegex(@"\[[^\]]*\]")]
    private static partial Regex Window();

    [GeneratedRegex(@"(label_values\([a-z_]+), [a-z_]+\)")]
    private static partial Regex Label();

    [GeneratedRegex(@"\b(by|ignoring|group_left) ?\((?<labels>[^)]*)\)", RegexOptions.ExplicitCapture)]
    private static partial Regex Grouping();

    [GeneratedRegex(@"(?<![\w.])[a-zA-Z_][a-zA-Z0-9_]*")]
    private static partial Regex Name();

    [GeneratedRegex(@"(?<name>[a-zA-Z_][a-zA-Z0-9_]*)\{(?<matchers>[^}]*)\}")]
    private static partial Regex Selector();

    [GeneratedRegex("""(?<label>[a-zA-Z_][a-zA-Z0-9_]*)(=~|!~|!=|=)"[^"]*"(,|$)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Matcher();

    [GeneratedRegex(@"^(?<name>.*)_(bucket|sum|count)$", RegexOptions.ExplicitCapture)]
    private static partial Regex Part();

    [GeneratedRegex(@"\{\{ ?(\$labels\.)?(?<label>[a-z_]+) ?\}\}", RegexOptions.ExplicitCapture)]
    private static partial Regex Placeholder();
}

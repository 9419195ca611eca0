using System.Text.RegularExpressions;

namespace OrleansGeo.Tests.Architecture;

/// <summary>
/// Each folder of <c>OrleansGeo.Schema</c> is a subject with its own namespace, and may use only the subjects below it. They are not
/// projects, because each project makes the first build longer.
/// </summary>
public sealed partial class SubjectTests
{
    private const string Project = "Grains/OrleansGeo.Schema/";

    // It has the namespace of the project, so all subjects can use it.
    private const string Catalog = "Catalog";

    private static readonly Dictionary<string, string[]> s_allowed = new()
    {
        [Catalog] = [],
        ["Jobs"] = [],
        ["Cluster"] = [],
        ["Explain"] = [],
        ["Expiry"] = ["Jobs"],
        ["Operations"] = ["Jobs"],
        ["Backups"] = ["Jobs", "Operations"],
        ["QuorumRecovery"] = ["Jobs", "Operations"],
        ["Drafts"] = ["Jobs", "Operations"],
        ["Verification"] = ["Jobs"],
        ["Services"] = ["Jobs", "Cluster", "Explain", "Expiry", "Operations", "Backups", "QuorumRecovery", "Verification", "Drafts"],
    };

    [Fact]
    public void Subjects_use_only_allowed_subjects()
    {
        TextFile[] files = [.. Repository.Current.Sources.Where(static file => file.Path.StartsWith(Project, StringComparison.Ordinal))];
        Assert.Equal(s_allowed.Keys.Order(StringComparer.Ordinal), files.Select(SubjectOf).Distinct().Order(StringComparer.Ordinal));
        Expect.Nothing(Check(files));
    }

    [Theory]
    [InlineData("namespace OrleansGeo.Schema;", "must have the namespace OrleansGeo.Schema.Jobs")]
    [InlineData("using OrleansGeo.Schema.Backups;\nnamespace OrleansGeo.Schema.Jobs;", "must not use Backups")]
    [InlineData("namespace OrleansGeo.Schema.Jobs;\nclass A : Backups.BackupJob;", "must not use Backups")]
    public void A_wrong_namespace_or_use_is_reported(string text, string words) => Expect.One(
        Check([
            new(Project + "Jobs/A.cs", text),
            new(Project + "Backups/B.cs", "namespace OrleansGeo.Schema.Backups;\ninternal class BackupJob;"),
        ]),
        words);

    private static IEnumerable<string> Check(TextFile[] files)
    {
        // Code can name a type of another subject without a using directive.
        var names = files.SelectMany(static file => TypeName().Matches(file.Text)
            .Select(type => (Subject: SubjectOf(file), Text: $"{SubjectOf(file)}.{type.Groups[1].Value}"))
            .Append((Subject: SubjectOf(file), Text: $"OrleansGeo.Schema.{SubjectOf(file)}"))).Distinct().ToList();
        foreach (var file in files)
        {
            var subject = SubjectOf(file);
            var expected = subject == Catalog ? "OrleansGeo.Schema" : $"OrleansGeo.Schema.{subject}";
            if (!file.Lines.Contains($"namespace {expected};"))
            {
                yield return $"{file.Path} must have the namespace {expected}";
            }

            var used = names.Where(name => file.Text.Contains(name.Text, StringComparison.Ordinal)).Select(static name => name.Subject);
            foreach (var other in used.Except([subject, Catalog, .. s_allowed[subject]]))
            {
                yield return $"{file.Path} must not use {other}";
            }
        }
    }

    private static string SubjectOf(TextFile file) => file.Path[Project.Length..].Split('/')[0];

    [GeneratedRegex(@"(?m)^(?:public|internal) [a-z ]+ ([A-Z]\w+)")]
    private static partial Regex TypeName();
}

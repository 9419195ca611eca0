using System.Text.RegularExpressions;

namespace OrleansGeo.Tests.Architecture;

/// <summary>
/// Each folder of <c>OrleansGeo.Schema</c> and of <c>OrleansGeo.Sql</c> is a subject with its own namespace, and may use only the subjects
/// below it. They are not projects, because each project makes the first build longer.
/// </summary>
public sealed partial class SubjectTests
{
    private static readonly Subjects s_schema = new("OrleansGeo.Schema", Shared: ["Catalog"], new()
    {
        ["Jobs"] = [],
        ["Cluster"] = [],
        ["Explain"] = [],
        ["Expiry"] = ["Jobs"],
        ["Operations"] = ["Jobs"],
        ["Tenants"] = ["Jobs"],
        ["Erasure"] = ["Jobs", "Tenants"],
        ["Backups"] = ["Jobs", "Operations", "Cluster", "Tenants", "Erasure"],
        ["QuorumRecovery"] = ["Jobs", "Operations"],
        ["Drafts"] = ["Jobs", "Operations"],
        ["Verification"] = ["Jobs"],
        ["Services"] =
        [
            "Jobs", "Cluster", "Explain", "Expiry", "Operations", "Tenants", "Erasure", "Backups", "QuorumRecovery", "Verification",
            "Drafts",
        ],
    });

    private static readonly Subjects s_sql = new("OrleansGeo.Sql", Shared: ["Errors", "Settings", "Spilling"], new()
    {
        ["Catalog"] = [],
        ["Reading"] = ["Catalog"],
        ["Definitions"] = ["Catalog"],
        ["Running"] = ["Catalog", "Reading", "Definitions"],
        ["Sessions"] = ["Catalog", "Reading", "Definitions", "Running"],
    });

    [Fact]
    public void Subjects_use_only_allowed_subjects()
    {
        foreach (var project in new[] { s_schema, s_sql })
        {
            var files = Repository.Current.Sources.Where(one => one.Path.StartsWith(project.Folder, StringComparison.Ordinal)).ToArray();
            Assert.Equal(
                project.Allowed.Keys.Concat(project.Shared).Order(StringComparer.Ordinal),
                files.Select(project.SubjectOf).Distinct().Order(StringComparer.Ordinal));
            Expect.Nothing(Check(project, files));
        }
    }

    [Theory]
    [InlineData("namespace OrleansGeo.Schema;", "must have the namespace OrleansGeo.Schema.Jobs")]
    [InlineData("using OrleansGeo.Schema.Backups;\nnamespace OrleansGeo.Schema.Jobs;", "must not use Backups")]
    [InlineData("namespace OrleansGeo.Schema.Jobs;\nclass A : Backups.BackupJob;", "must not use Backups")]
    public void A_wrong_namespace_or_use_is_reported(string text, string words) => Expect.One(
        Check(s_schema, [
            new(s_schema.Folder + "Jobs/A.cs", text),
            new(s_schema.Folder + "Backups/B.cs", "namespace OrleansGeo.Schema.Backups;\ninternal class BackupJob;"),
        ]),
        words);

    private static IEnumerable<string> Check(Subjects project, TextFile[] files)
    {
        // Code can name a type of another subject without a using directive.
        var names = files.SelectMany(file => TypeName().Matches(file.Text)
            .Select(type => (Subject: project.SubjectOf(file), Text: $"{project.SubjectOf(file)}.{type.Groups[1].Value}"))
            .Append((Subject: project.SubjectOf(file), Text: $"{project.Name}.{project.SubjectOf(file)}"))).Distinct().ToList();
        foreach (var file in files)
        {
            var subject = project.SubjectOf(file);
            var expected = project.Shared.Contains(subject) ? project.Name : $"{project.Name}.{subject}";
            if (!file.Lines.Contains($"namespace {expected};"))
            {
                yield return $"{file.Path} must have the namespace {expected}";
            }

            var used = names.Where(name => file.Text.Contains(name.Text, StringComparison.Ordinal)).Select(static name => name.Subject);
            foreach (var other in used.Except([subject, .. project.Shared, .. project.Allowed.GetValueOrDefault(subject, [])]))
            {
                yield return $"{file.Path} must not use {other}";
            }
        }
    }

    [GeneratedRegex(@"(?m)^(?:public|internal) [a-z ]+ ([A-Z]\w+)")]
    private static partial Regex TypeName();

    /// <summary>The subjects of a project.</summary>
    /// <param name="Name">The project.</param>
    /// <param name="Shared">The subjects that have the namespace of the project, so that all others can use them.</param>
    /// <param name="Allowed">The other subjects, each with those that it may use too.</param>
    private sealed record Subjects(string Name, string[] Shared, Dictionary<string, string[]> Allowed)
    {
        public string Folder => $"Grains/{Name}/";

        public string SubjectOf(TextFile file) => file.Path[Folder.Length..].Split('/')[0];
    }
}

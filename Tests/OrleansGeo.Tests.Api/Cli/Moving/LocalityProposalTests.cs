using System.Text.RegularExpressions;
using OrleansGeo.Cli.Moving;
using OrleansGeo.Cli.Moving.Proposing;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>
/// Tests the localities that a move proposes. A table is written as <c>name: columns</c>. A column with <c>*</c> is in the primary key, one
/// with <c>?</c> allows nulls, and one with <c>~</c> is a <c>citext</c>. <c>a,b>t(x,y)</c> is a foreign key, which cascades with
/// <c>>></c>. Unless a test gives other statistics, they suggest GLOBAL for every table.
/// </summary>
public sealed class LocalityProposalTests
{
    private static readonly TableUse s_mostlyRead = new(Reads: 100_000, Rows: 10);

    [Fact]
    public void Issue_tracker_follows_its_tenants_without_any_statistics() => Assert.Equal(
        [
            "\"__EFMigrationsHistory\" GLOBAL", "plans GLOBAL", "tenants ROW", "users tenants (tenant_id)", "projects tenants (tenant_id)",
            "issues tenants (tenant_id)", "labels tenants (tenant_id)", "issue_labels issues (issue_id)", "audit_log tenants (tenant_id)",
        ],
        Propose(
            new TableUse(),
            "\"__EFMigrationsHistory\": *\"MigrationId\"", "plans: *id", "tenants: *id plan_id>>plans", "users: *id tenant_id>>tenants",
            "projects: *id tenant_id>>tenants", "issues: *id project_id>>projects ?assignee_id>users tenant_id>>tenants",
            "labels: *id tenant_id>>tenants", "issue_labels: *issue_id>>issues *label_id>>labels", "audit_log: *id tenant_id"));

    [Theory]
    [InlineData("tenants")]
    [InlineData("accounts")]
    [InlineData("clinics")]
    public void Tenants_do_not_follow_their_owner(string name) => Assert.Equal(
        [$"users {name} (home_id)", $"{name} ROW", $"rooms {name} (home_id)"],
        Propose($"users: *id home_id>>{name}", $"{name}: *id owner_id>users", $"rooms: *id home_id>>{name}"));

    [Fact]
    public void Users_of_several_tenants_are_neither_tenants_nor_global() => Assert.Equal(
        ["users REGIONAL", "teams ROW", "memberships teams (team_id)", "boards teams (team_id)", "user_settings REGIONAL"],
        Propose(
            "users: *id", "teams: *id owner_id>users", "memberships: *user_id>>users *team_id>>teams", "boards: *id team_id>teams",
            "user_settings: *id holder>users"));

    [Fact]
    public void Tables_that_prefer_each_other_form_no_cycle() => Assert.Equal(
        ["tenants ROW", "sites pages (front)", "pages tenants (tenant_id)"],
        Propose("tenants: *id", "sites: *id ?tenant_id>tenants front>pages", "pages: *id ?tenant_id>tenants site>sites above>pages"));

    [Fact]
    public void Columns_of_a_composite_key_get_the_order_of_the_parent() => Assert.Equal(
        ["warehouse ROW", "district warehouse (d_w)", "stock warehouse (s_w)", "orders district (o_w, o_d)", "item REGIONAL"],
        Propose(
            "warehouse: *id", "district: *d_w>warehouse *d_no", "stock: *s_w>warehouse *s_i>item",
            "orders: *o_w *o_d *no o_d,o_w>district(d_no,d_w)", "item: *id"));

    [Fact]
    public void Required_key_is_preferred_to_an_optional_one() => Assert.Equal(
        ["tenants ROW", "users tenants (tenant_id)", "issues users (author)", "notes issues (issue)", "templates tenants (tenant_id)"],
        Propose(
            "tenants: *id", "users: *id tenant_id>tenants", "issues: *id ?tenant_id>tenants author>users",
            "notes: *id author>users issue>issues", "templates: *id ?tenant_id>tenants"));

    [Theory]
    [InlineData("other: *id slug>tenants(slug)")]
    [InlineData("other: *id ~tenant_id")]
    [InlineData("other: *id ?updated_by>users")]
    [InlineData("other: *id user_id user_type")]
    public void Table_of_tenants_that_cannot_follow_is_regional(string table) =>
        Assert.Equal("other REGIONAL", Propose("tenants: *id slug", "users: *id tenant_id>tenants", table)[^1]);

    [Fact]
    public void Table_that_tenants_refer_to_is_global_only_if_it_is_reference_data() => Assert.Equal(
        ["tenants ROW", "users tenants (tenant_id)", "files REGIONAL", "currencies GLOBAL"],
        Propose("tenants: *id logo>files money>currencies", "users: *id tenant_id>tenants", "files: *id", "currencies: *id"));

    [Theory]
    [InlineData(100_001, 0)]
    [InlineData(10, 5_000)]
    public void Large_or_often_changed_reference_data_is_not_global(int rows, int changes) => Assert.Equal(
        "plans REGIONAL",
        Propose(new TableUse(Rows: rows, Changes: changes), "tenants: *id plan>plans", "users: *id tenant_id", "plans: *id")[^1]);

    [Fact]
    public void Names_of_columns_are_enough() => Assert.Equal(
        ["\"Companies\" ROW", "\"Branches\" \"Companies\" (\"CompanyId\")", "desks \"Branches\" (branch_id)"],
        Propose("\"Companies\": *\"Id\"", "\"Branches\": *\"Id\" \"CompanyId\"", "desks: *id branch_id"));

    [Fact]
    public void Column_without_a_key_means_what_it_means_in_other_tables() => Assert.Equal(
        "events organizations (org_id)", Propose("organizations: *id", "users: *id org_id>organizations", "events: *id org_id")[^1]);

    [Fact]
    public void Schema_without_tenants_has_no_followers() => Assert.Equal(
        ["countries GLOBAL", "stations GLOBAL", "readings GLOBAL", "sensors GLOBAL"],
        Propose("countries: *id", "stations: *id country>>countries", "readings: *id station>stations", "sensors: *id made_in>>countries"));

    [Theory]
    [InlineData("users: *id")]
    [InlineData("\"AspNetUsers\": *id")]
    [InlineData("addresses: *id")]
    [InlineData("newsletter: *id \"EmailAddress\"")]
    [InlineData("guests: *id last_name")]
    [InlineData("settings: *id tenant_id")]
    public void Personal_data_is_never_global(string table) => Assert.EndsWith(" REGIONAL", Propose(table)[0], StringComparison.Ordinal);

    [Theory]
    [InlineData("tenants: *id home", "t>tenants", "tenants ROW AS home", "users tenants (t)")]
    [InlineData("tenants: *id *home", "t t,home>tenants(id,home)", "tenants ROW", "users tenants (t, home)")]
    public void Column_with_regions_places_the_tenants_unless_their_key_has_it(string tenants, string key, params string[] expected) =>
        Assert.Equal(expected, Propose(new TableUse(RegionColumn: "home"), tenants, $"users: *id home {key}"));

    [Fact]
    public void Database_with_one_region_has_only_regional_tables()
    {
        ImmutableArray<TableShape> tables = [ShapeOf("tenants: *id", s_mostlyRead), ShapeOf("users: *id tenant_id", s_mostlyRead)];
        var proposal = new LocalityProposal(tables, ["us"]);
        Assert.All(tables, table => Assert.Equal("REGIONAL", proposal.Choose(table).Locality));
        Assert.Empty(proposal.Summarize());
    }

    [Fact]
    public void Proposal_says_that_a_global_table_is_stored_in_every_region()
    {
        var proposal = new LocalityProposal([ShapeOf("prices: *id", s_mostlyRead)], ["us", "eu"]);
        Assert.Matches("GLOBAL.*stored in every region", proposal.ToLines()[^1]);
        Assert.Matches("stored in every region.*public.prices", Assert.Single(proposal.Summarize()));
    }

    private static List<string> Propose(params string[] tables) => Propose(s_mostlyRead, tables);

    // Returns each table with its locality in short. The file must be one that a move reads.
    private static List<string> Propose(TableUse use, params string[] tables)
    {
        var shapes = tables.Select(table => ShapeOf(table, use)).ToImmutableArray();
        var proposal = new LocalityProposal(shapes, ["us", "eu"]);
        Assert.Equal(tables.Length, LocalityFile.Parse("proposal", proposal.ToLines()).Lines.Length);
        return
        [
            .. shapes.Select(shape => $"{shape.Table} {proposal.Choose(shape).Locality}"
                .Replace("REGIONAL BY ROW FOLLOWS ", "", StringComparison.Ordinal).Replace("REGIONAL BY ", "", StringComparison.Ordinal)),
        ];
    }

    private static TableShape ShapeOf(string table, TableUse use)
    {
        var words = table.Split([':', ' '], StringSplitOptions.RemoveEmptyEntries);
        var parts = words[1..].Select(static word => Regex.Match(word, @"^([*?~]?)([^>]+)(?:(>+)([^(]+)(?:\((.*)\))?)?$").Groups)
            .Select(static one => (Sign: one[1].Value, Name: one[2].Value, Arrow: one[3].Value, Parent: one[4].Value, To: one[5].Value))
            .ToList();
        var columns = parts.Where(static part => !part.Name.Contains(',', StringComparison.Ordinal))
            .Select(static part => new ColumnShape(part.Name, part.Sign == "~" ? null : "integer", IsNullable: part.Sign == "?"));
        var keys = parts.Where(static part => part.Arrow != "").Select(static part => new ForeignKeyShape(
            [.. part.Name.Split(',')], $"public.{part.Parent}", part.To == "" ? ["id"] : [.. part.To.Split(',')], part.Arrow == ">>"));
        ImmutableArray<string> primary = [.. parts.Where(static part => part.Sign == "*").Select(static part => part.Name)];
        return new("public", words[0], [.. columns], primary, [(primary, true)], [.. keys], use);
    }
}

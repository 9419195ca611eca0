using OrleansGeo.Requests;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans CREATE, ALTER and DROP DATABASE. The store checks whether regions and goals fit together.</summary>
internal sealed class DatabasePlanner(DatabaseRecord? database, SystemView view, DefinitionPlan plan)
{
    private const int RegionsMax = 1_000;

    public void Add(DatabaseStatement statement, string calledRegion)
    {
        var (name, offset) = (statement.Name.Text, statement.Name.Offset);
        var missing = new SqlException(SqlStates.InvalidCatalogName, $"database \"{name}\" does not exist", offset);
        var exists = new SqlException(SqlStates.DuplicateDatabase, $"database \"{name}\" already exists", offset);
        switch (statement)
        {
            case CreateDatabaseStatement create when database is not null:
                plan.Skip(create.IfNotExists, exists);
                break;
            case CreateDatabaseStatement create:
                plan.Add(new Subcommand.OnDatabase(new CreateDatabase(SpecOf(create, calledRegion)))
                {
                    Excuse = DefinitionPlan.Excuse(create.IfNotExists, "database-exists", exists),
                });
                break;
            case DropDatabaseStatement drop when database is null:
                plan.Skip(drop.IfExists, missing);
                break;
            case DropDatabaseStatement drop:
                plan.Add(new Subcommand.OnDatabase(new DropDatabaseWithTables(database!.Spec.Name, drop.Force))
                {
                    DroppedId = database.Id,
                    Excuse = DefinitionPlan.Excuse(drop.IfExists, "database-not-found", missing),
                });
                break;
            case AlterDatabaseStatement { Action: DatabaseAction.SetComment } when database is null:
                // PostgreSQL only warns, because a dump may name the database from which it was taken.
                plan.Skip(isExcused: name != CatalogSnapshot.DefaultDatabase, missing);
                break;
            default:
                Alter(database?.Spec ?? throw missing, ((AlterDatabaseStatement)statement).Action);
                break;
        }
    }

    private static DatabaseSpec SpecOf(CreateDatabaseStatement create, string calledRegion)
    {
        var settings = create.Settings;
        if (settings.PrimaryRegion is null && (!settings.Regions.IsEmpty || settings.SecondaryRegion is not null))
        {
            throw new SqlException(SqlStates.InvalidObjectDefinition, "a database with regions needs a PRIMARY REGION", create.Name.Offset);
        }

        var (primary, secondary) = (settings.PrimaryRegion?.Text ?? calledRegion, settings.SecondaryRegion?.Text);
        return new(
            QualifiedNames.PartOf(create.Name.Text), primary,
            [.. new[] { primary }.Union(NamesOf(settings.Regions)).Union([secondary ?? primary])],
            NewTables.GoalOf(settings.SurvivesRegion) ?? SurvivalGoal.Zone, PlacementOf(settings) ?? PlacementPolicy.Default, secondary)
        {
            HasAsciiCase = settings.HasAsciiCase ?? false,
        };
    }

    private static ImmutableArray<string> NamesOf(ImmutableArray<Identifier> regions)
    {
        if (regions.Length > RegionsMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"a list can have at most {RegionsMax} regions", regions[RegionsMax].Offset);
        }

        return [.. regions.Select(static region => region.Text)];
    }

    private static PlacementPolicy? PlacementOf(DatabaseSettings settings) =>
        settings.IsRestricted is not { } isRestricted ? null : isRestricted ? PlacementPolicy.Restricted : PlacementPolicy.Default;

    private void Alter(DatabaseSpec spec, DatabaseAction action)
    {
        SqlException Missing(string kind, Identifier name) =>
            new(SqlStates.UndefinedObject, $"database \"{spec.Name}\" has no {kind} \"{name.Text}\"", name.Offset);
        SqlException Exists(string kind, Identifier name) =>
            new(SqlStates.DuplicateObject, $"database \"{spec.Name}\" already has the {kind} \"{name.Text}\"", name.Offset);
        bool HasGroup(Identifier name) => spec.SuperRegions.Any(group => group.Name == name.Text);
        switch (action)
        {
            case DatabaseAction.AddRegion add when spec.Regions.Contains(add.Region.Text):
                plan.Skip(add.IfNotExists, Exists("region", add.Region));
                break;
            case DatabaseAction.AddRegion add:
                Change(new DatabaseChange.AddRegion(add.Region.Text));
                break;
            case DatabaseAction.DropRegion drop when !spec.Regions.Contains(drop.Region.Text):
                plan.Skip(drop.IfExists, Missing("region", drop.Region));
                break;
            case DatabaseAction.DropRegion drop:
                Change(new DatabaseChange.DropRegion(drop.Region.Text));
                break;
            case DatabaseAction.DropSecondaryRegion drop when spec.SecondaryRegion is null:
                plan.Skip(drop.IfExists, new(SqlStates.UndefinedObject, $"database \"{spec.Name}\" has no secondary region", plan.Offset));
                break;
            case DatabaseAction.DropSecondaryRegion:
                Change(new DatabaseChange.Set(SecondaryRegion: new(null)));
                break;
            case DatabaseAction.SetSuperRegion set when set.IsNew == HasGroup(set.Name):
                throw set.IsNew ? Exists("super region", set.Name) : Missing("super region", set.Name);
            case DatabaseAction.SetSuperRegion set:
                Change(new DatabaseChange.SetSuperRegion(new(set.Name.Text, NamesOf(set.Regions))));
                break;
            case DatabaseAction.DropSuperRegion drop when !HasGroup(drop.Name):
                plan.Skip(drop.IfExists, Missing("super region", drop.Name));
                break;
            case DatabaseAction.DropSuperRegion drop:
                Change(new DatabaseChange.DropSuperRegion(drop.Name.Text));
                break;
            case DatabaseAction.SetDefault set:
                var value = set.Name is { } setting ? SessionSettings.ReadDefault(setting, set.Value) : null;
                plan.Add(new Subcommand.OnDatabase(new SetSessionDefault(spec.Name, set.Name, value)));
                break;
            case DatabaseAction.SetComment { Text.Length: > TableComments.CharsMax }:
                throw new SqlException(SqlStates.LimitExceeded, $"a comment can have {TableComments.CharsMax} characters", plan.Offset);
            case DatabaseAction.SetComment comment:
                plan.Add(new Subcommand.OnDatabase(new SetSessionDefault(spec.Name, SetSessionDefault.Comment, comment.Text)));
                break;
            default:
                Set(spec, ((DatabaseAction.Set)action).Settings);
                break;
        }
    }

    private void Set(DatabaseSpec spec, DatabaseSettings settings)
    {
        var set = new DatabaseChange.Set(
            settings.PrimaryRegion?.Text, NewTables.GoalOf(settings.SurvivesRegion), PlacementOf(settings),
            settings.SecondaryRegion is { } secondary ? new(secondary.Text) : null);

        // In CockroachDB, a database without regions gets its first one so. Here such a database has the region where it was created.
        if (set.PrimaryRegion is not { } primary
            || spec is not { Regions: [var only], SuperRegions.IsEmpty: true, Placement: PlacementPolicy.Default } || only == primary)
        {
            Change(set);
            return;
        }

        Change(new DatabaseChange.AddRegion(primary));
        Change(set);
        if (!view.ListedTablesOf(spec.Name).Any())
        {
            Change(new DatabaseChange.DropRegion(only));
            plan.Notices.Add($"database \"{spec.Name}\" has no tables, so \"{primary}\" replaces its only region \"{only}\"");
        }
        else
        {
            plan.Notices.Add($"the region \"{primary}\" is added to database \"{spec.Name}\", and the tables of the primary region move "
                + $"there; \"{only}\" stays a region of the database");
        }
    }

    // A change of a database cannot fail once it has begun, and a later statement may have replaced its effect.
    private void Change(DatabaseChange change) =>
        plan.Add(new Subcommand.Operation(new ChangeDatabase(database!.Spec.Name, change), IsInEffect: static _ => true));
}

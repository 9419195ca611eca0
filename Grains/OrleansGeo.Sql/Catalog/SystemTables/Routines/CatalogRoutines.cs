using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The functions and procedures of a database, with their oids.</summary>
internal sealed class CatalogRoutines
{
    private static readonly ImmutableArray<CatalogRoutine> s_builtIn = [.. BuiltInObjects.Functions.Select(CatalogRoutine.Of)];

    private readonly DatabaseObjects _objects;
    private readonly OrderedDictionary<(long Record, int Id), CatalogRoutine> _own = [];

    public CatalogRoutines(DatabaseObjects objects, IEnumerable<TableDescriptor> records)
    {
        (_objects, var oids) = (objects, new ObjectOids());
        foreach (var record in records)
        {
            foreach (var (routine, spec) in StoredRoutines.In(record.Spec).Zip(record.Spec.Routines))
            {
                _own[(record.Identity, spec.Id)] =
                    new(oids.Take(record, $"routine {spec.Id}"), routine.Schema, routine.Syntax) { Comment = spec.Comment };
            }
        }
    }

    /// <summary>Those that are not built in.</summary>
    public IEnumerable<CatalogRoutine> Own => _own.Values;

    public IEnumerable<CatalogRoutine> All => s_builtIn.Concat(Own);

    public ILookup<long, CatalogRoutine> ByOid => field ??= All.ToLookup(static one => one.Oid);

    public ILookup<string, CatalogRoutine> ByName => field ??= All.ToLookup(static one => one.Syntax.Name, StringComparer.Ordinal);

    public IEnumerable<CatalogComment> Comments => Own.Select(static one => new CatalogComment(one.Oid, "pg_proc", one.Comment));

    public IEnumerable<CatalogDependency> ListDependencies() =>
        Own.Select(one => new CatalogDependency(one.Address, new(CatalogDependencies.Schemas, _objects.SchemaOids[one.Schema]), 'n'));

    /// <summary>Returns a routine by the identity of its record and its id there, or null.</summary>
    public CatalogRoutine? Find(long record, int id) => _own.GetValueOrDefault((record, id));

    /// <summary>Does the same for a name.</summary>
    /// <exception cref="SqlException">It means no routine, or several.</exception>
    public CatalogRoutine? Find(RoutineReference reference, SearchPath path)
    {
        var names = _objects.ForQueries(path);
        var found = RoutineLookup.Find(reference, names);
        return Find(names.RecordOfRoutines(found.Schema, found.Syntax.Name)!.Identity, found.Id);
    }

    /// <inheritdoc cref="ISystemCatalog.FindRoutine"/>
    public long? Find(string text, SearchPath path)
    {
        try
        {
            var tokens = new TokenCursor(text);
            var reference = RoutineParser.ParseReference(tokens, "routine");
            tokens.ExpectEnd();
            return Find(reference, path)?.Oid;
        }
        catch (SqlException error) when (error.State is SqlStates.UndefinedFunction or SqlStates.SyntaxError)
        {
            return null;
        }
        catch (SqlException error)
        {
            // The offset of the error is not a place in the statement.
            throw new SqlException(error.State, error.Message);
        }
    }

    /// <summary>Returns the overloads that a name means without a schema. One hides those with the same inputs in later schemas.</summary>
    public IEnumerable<CatalogRoutine> OnPath(string name, SearchPath path) => path.Relations.Where(one => !path.MeansTemporary(one))
        .SelectMany(schema => ByName[name].Where(one => one.Schema == schema))
        .DistinctBy(static one => string.Join(',', one.Inputs.Select(static input => input.Type.Text)));
}

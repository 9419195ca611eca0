using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>
/// Computes the defaults that need the runner of SQL, for a write that is no statement. The key of its row may depend on them, so this
/// happens before its transaction begins. Their functions can therefore read committed rows and use sequences, but cannot write rows.
/// </summary>
internal static class CalledDefaults
{
    /// <summary>Returns the values by the ids of their columns. It leaves out the columns with other defaults.</summary>
    /// <param name="core">The gateway.</param>
    /// <param name="scope">The state of the request.</param>
    /// <param name="table">The table.</param>
    /// <param name="columns">The positions of some columns, each with the number of its missing values.</param>
    public static async Task<(ImmutableSortedDictionary<int, Datum[]> Values, GeoError? Error)> ComputeAsync(
        GatewayServices core, RequestState scope, TableDescriptor table, KeyValuePair<int, int>[] columns)
    {
        var (layout, all) = (RowLayout.Of(table), ImmutableSortedDictionary<int, Datum[]>.Empty);
        foreach (var (position, count) in columns.Where(column => RowDefaults.NeedsSql(layout.Column(column.Key))))
        {
            var values = new Datum[count];
            var error = await EvaluateAloneAsync(core, scope, table, count, async sql =>
            {
                for (var i = 0; i < count; i++)
                {
                    values[i] = layout.Types[position].Store(await sql.EvaluateAsync(layout.Defaults.ExpressionAt(position)!, layout, []));
                }
            });
            if (error is not null)
            {
                return (all, error);
            }

            all = all.Add(table.ColumnIds[position], values);
        }

        return (all, null);
    }

    /// <summary>Evaluates expressions of a table in a transaction of their own, which may only read.</summary>
    public static async Task<GeoError?> EvaluateAloneAsync(
        GatewayServices core, RequestState scope, TableDescriptor table, int rows, Func<TreeEvaluation, ValueTask> work)
    {
        var transaction = new TransactionState(new(core.Host.Self.Id, 0, []), table.Database, new());
        var error = await core.BeginTriggers(scope.Fork(), transaction).EvaluateAsync(rows, work);
        if (error is not null || transaction.Writes.Count == 0)
        {
            return error;
        }

        var detail = $"a function in the definition of \"{table.Spec.Name}\" writes rows; send the value, or use INSERT of SQL";
        return new GeoError(GeoErrorKind.Unprocessable, TriggerErrors.Code, detail).WithState(SqlStates.FeatureNotSupported, table);
    }
}

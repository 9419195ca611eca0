using OrleansGeo.Rights;
using OrleansGeo.Sql;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

[StoreOperation(100, StoreArea.Read, RightLevel.Read)]
internal sealed partial record ExecuteSql(string Database, SqlText Sql, ReadBound Bound) : DatabaseRequest<SqlResults>(Database)
{
    public override bool Changes => Sql.MayWrite;

    public override bool IsBulk => true;

    public override bool IsLong => true;
}

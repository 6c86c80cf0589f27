create table stock (item varchar(100) primary key, quantity int not null);
create table orders (id uuid primary key, item varchar(100) not null, quantity int not null);
insert into stock values ('book', 10), ('pen', 100);
